/**
 * complete fills what an answer lacks with the zero of its field, so that an
 * unset message, which the server sends as null, or a field that an older server
 * does not know yet, is an empty one and not an error in the middle of a page.
 * Templates come from types.ts. That of a list of messages holds one element:
 * the template of each.
 */
export function complete<T>(template: T, value: unknown): T {
  if (typeof value !== 'object' || value === null) return filled(template, value) as T;
  const before = done.get(value);
  if (before?.template === template) return before.out as T;
  const out = filled(template, value);
  done.set(value, { template, out });
  return out as T;
}

/** What was completed is not completed again: answers share what did not change. */
const done = new WeakMap<object, { template: unknown; out: unknown }>();

function filled(template: unknown, value: unknown): unknown {
  if (Array.isArray(template)) {
    if (!Array.isArray(value)) return [];
    return template.length ? value.map((v) => complete<unknown>(template[0], v)) : value;
  }
  if (typeof template !== 'object' || template === null) return value ?? template;
  const out: Record<string, unknown> = { ...(value as object | null | undefined) };
  for (const [k, t] of Object.entries(template)) out[k] = complete<unknown>(t, out[k]);
  return out;
}
