/** A counter that only rises. */
export class GrowOnlyCounter {
  private count = 0;

  increment(): void {
    this.count++;
  }

  value(): number {
    return this.count;
  }
}
