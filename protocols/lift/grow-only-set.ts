/** A set without removal. */
export class GrowOnlySet {
  private items = new Set<string>();

  add(item: string): void {
    this.items.add(item);
  }

  has(item: string): boolean {
    return this.items.has(item);
  }
}
