/** A counter that rises and falls. */
export class GeneralCounter {
  private count = 0;

  increment(): void {
    this.count++;
  }

  decrement(): void {
    this.count--;
  }

  value(): number {
    return this.count;
  }
}
