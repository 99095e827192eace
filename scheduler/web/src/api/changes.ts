/**
 * What changed between two answers, as the server tells it (scheduler/api/rest/delta.go):
 * the value itself, the members of an object that changed or are gone, or the parts that
 * a list is made of now. A part is [i, n], elements of the former list, [i, change], or a value.
 */
export type Change = { v: unknown } | { o: Record<string, Change>; d?: string[] } | { l: ([number, number | Change] | { v: unknown })[] };

/** apply makes the newer answer. What did not change stays the same object, so that a page draws only what did. */
export function apply(from: unknown, change: Change): unknown {
  if ('v' in change) return change.v;
  if ('o' in change) {
    const was = from as Record<string, unknown>;
    const out = { ...was };
    for (const name of change.d ?? []) delete out[name];
    for (const [name, c] of Object.entries(change.o)) out[name] = apply(was[name], c);
    return out;
  }
  const was = from as unknown[];
  const out: unknown[] = [];
  for (const part of change.l) {
    if (!Array.isArray(part)) out.push(part.v);
    else if (typeof part[1] !== 'number') out.push(apply(was[part[0]], part[1]));
    else for (let i = 0; i < part[1]; i++) out.push(was[part[0] + i]);
  }
  return out;
}
