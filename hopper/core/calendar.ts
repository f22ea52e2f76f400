/** The Gregorian calendar, without a clock. */

/** Howard Hinnant's days_from_civil. A day beyond the month's end counts on into the next month. */
export function daysSince1970(year: number, month: number, day: number): number {
  const y = month <= 2 ? year - 1 : year;
  const era = Math.floor(y / 400);
  const inYear = Math.floor((153 * (month + (month > 2 ? -3 : 9)) + 2) / 5) + day - 1;
  const yearOfEra = y - era * 400;
  return era * 146_097 + yearOfEra * 365 + Math.floor(yearOfEra / 4) - Math.floor(yearOfEra / 100) + inYear - 719_468;
}

export function isDate(year: number, month: number, day: number): boolean {
  return month >= 1 && month <= 12 && day >= 1 && daysSince1970(year, month, day) < daysSince1970(year, month + 1, 1);
}

export const dayMs = 86_400_000;

export type CalendarDate = { readonly year: number; readonly month: number; readonly day: number };

/** The inverse of `daysSince1970`: Howard Hinnant's civil_from_days. */
export function dateOfDay(days: number): CalendarDate {
  const era = Math.floor((days + 719_468) / 146_097);
  const inEra = days + 719_468 - era * 146_097;
  const leapDays = Math.floor(inEra / 1460) - Math.floor(inEra / 36_524) + Math.floor(inEra / 146_096);
  const yearOfEra = Math.floor((inEra - leapDays) / 365);
  const inYear = inEra - (365 * yearOfEra + Math.floor(yearOfEra / 4) - Math.floor(yearOfEra / 100));
  const sinceMarch = Math.floor((5 * inYear + 2) / 153);
  const month = sinceMarch + (sinceMarch < 10 ? 3 : -9);
  const day = inYear - Math.floor((153 * sinceMarch + 2) / 5) + 1;
  return { year: yearOfEra + era * 400 + (month <= 2 ? 1 : 0), month, day };
}
