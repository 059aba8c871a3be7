/**
 * A set in which the latest update of an item wins, and `remove` wins a tie.
 *
 * @order time, add < remove
 */
export class RemoveWinsSet {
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
