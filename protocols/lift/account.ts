/** An account without overdraft, which needs coordination. */
export class Account {
  private cents = 0;

  deposit(amount: number): void {
    if (amount > 0) this.cents += amount;
  }

  withdraw(amount: number): boolean {
    if (amount <= 0 || amount > this.cents) return false;
    this.cents -= amount;
    return true;
  }

  balance(): number {
    return this.cents;
  }
}
