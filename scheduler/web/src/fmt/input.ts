/** microOf reads a typed amount as micro-units. It refuses a comma, which may mark decimals or thousands. */
export const microOf = (text: string): number | undefined =>
  (/^(\d{1,9}(\.\d{0,6})?|\.\d{1,6})$/.test(text.trim()) ? Math.round(Number(text) * 1e6) : undefined);

/** wholeOf reads a typed count. */
export const wholeOf = (text: string): number | undefined => (/^\d{1,9}$/.test(text.trim()) ? Number(text) : undefined);
