/** Range checks for constants such as periods, sizes and weights. */

import { defaultLimits } from '../../../base/limits.ts';
import type { Span } from '../../../base/source.ts';
import { evaluateInteger, parameterValues } from '../../ir/constant.ts';
import type { Expression } from '../../ir/expression.ts';
import { syntaxMessages } from '../messages.ts';
import { type Context, spanOf } from './context.ts';

/**
 * Reports an error unless the expression is a constant number of milliseconds within the limits.
 * `what` names it in the message.
 */
export function requirePeriod(expression: Expression, what: string, context: Context): void {
  const value = evaluateInteger(expression, parameterValues(context.program));
  const span = spanOf(context, expression);
  if (value.kind === 'err') {
    context.diagnostics.push(syntaxMessages.report('IR0307', span, { what, reason: value.error }));
    return;
  }
  const amount = { what: `${what}, in milliseconds,`, value: value.value };
  if (value.value < 1) context.diagnostics.push(syntaxMessages.report('IR0608', span, amount));
  requireAtMost(amount, defaultLimits.periodMsMax, span, context);
}

/** Reports an amount above `max`, which could exhaust the simulator or overflow safe integers. */
export function requireAtMost(
  amount: { readonly what: string; readonly value: number },
  max: number,
  span: Span | undefined,
  { diagnostics }: Pick<Context, 'diagnostics'>,
): void {
  if (amount.value <= max) return;
  diagnostics.push(syntaxMessages.report('IR0614', span, { ...amount, max }));
}
