/**
 * A flag in which the latest update wins, and `disable` wins a tie.
 *
 * @order time, enable < disable
 */
export class DisableWinsFlag {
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
