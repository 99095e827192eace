import { cents, digitsFor, money, NBSP } from './number';

/** RateFormat words money per hour, which the API gives in millionths. A small cluster reads it by the day. */
export interface RateFormat {
  unit: string;
  /** The unit's period has this many hours. */
  hours: number;
  /** figure has no unit. The digits are those of a rate per hour, as a rate per day always has cents. */
  figure(microPerHour: number, digits?: number): string;
  text(microPerHour: number, digits?: number): string;
}

export function rateFormat(currency: string, perDay: boolean): RateFormat {
  const unit = `${currency}/${perDay ? 'day' : 'h'}`;
  const hours = perDay ? 24 : 1;
  const figure = (micro: number, digits = digitsFor(micro)) => (perDay ? money(micro * hours, 2) : money(micro, digits));
  return { unit, hours, figure, text: (micro, digits) => figure(micro, digits) + NBSP + unit };
}

/** smallRate keeps a rate below a cent from reading as nothing. */
export const smallRate = (format: RateFormat, microPerHour: number): string => cents(microPerHour * format.hours);
