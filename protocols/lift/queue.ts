/** A queue that hands out each item once, which needs coordination. */
export class Queue {
  private items: string[] = [];

  enqueue(item: string): void {
    this.items.push(item);
  }

  dequeue(): string | undefined {
    return this.items.shift();
  }

  get length(): number {
    return this.items.length;
  }
}
