/**
 * A flag in which the latest update wins, and `enable` wins a tie.
 *
 * @order time, disable < enable
 */
export class EnableWinsFlag {
  private on = false;

  enable(): void {
    this.on = true;
  }

  disable(): void {
    this.on = false;
  }

  isEnabled(): boolean {
    return this.on;
  }
}
