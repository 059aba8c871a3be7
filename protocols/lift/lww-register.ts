/**
 * A register in which the last writer wins.
 *
 * @order time
 */
export class LwwRegister {
  private value = 0;

  write(value: number): void {
    this.value = value;
  }

  read(): number {
    return this.value;
  }
}
