/**
 * A set in which a removal is final.
 *
 * @order add < remove
 */
export class TwoPhaseSet {
  private items = new Set<string>();

  add(item: string): void {
    this.items.add(item);
  }

  remove(item: string): void {
    this.items.delete(item);
  }

  has(item: string): boolean {
    return this.items.has(item);
  }
}
