/** Lines of JavaScript in nested blocks, which stay open until somebody closes them. */
export class BlockWriter {
  readonly lines: string[] = [];
  /** Stand before all blocks, once however often they are added. */
  readonly hoisted: Set<string> = new Set();
  /** The number of open blocks. */
  depth = 0;

  line(text: string): void {
    this.lines.push(text);
  }

  /** Opens a block by its head, the brace included. */
  open(head: string): void {
    this.lines.push(head);
    this.depth++;
  }

  test(condition: string): void {
    this.open(`if (${condition}) {`);
  }

  closeTo(depth: number): void {
    this.lines.push('}'.repeat(this.depth - depth));
    this.depth = depth;
  }
}
