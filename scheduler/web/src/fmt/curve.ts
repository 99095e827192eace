// What a job told of itself, line by line: steps, losses and checkpoints.

export interface Point { step: number; loss: number }
export interface Curve { points: Point[]; saves: number[]; first: number; last: number; steps: number }

export function curveOf(text: string): Curve {
  const c: Curve = { points: [], saves: [], first: -1, last: 0, steps: 0 };
  for (const line of text.split('\n')) {
    let m: { step?: unknown; steps?: unknown; loss?: unknown; checkpoint?: unknown };
    try {
      m = JSON.parse(line) as typeof m;
    } catch {
      continue;
    }
    if (typeof m !== 'object' || m === null || typeof m.step !== 'number') continue;
    if (c.first < 0) c.first = m.step;
    c.last = m.step;
    if (typeof m.steps === 'number' && m.steps > 0) c.steps = m.steps;
    // A checkpoint repeats the loss of its step.
    if (typeof m.loss === 'number' && c.points.at(-1)?.step !== m.step) c.points.push({ step: m.step, loss: m.loss });
    if (m.checkpoint === true) c.saves.push(m.step);
  }
  return c;
}

/**
 * joinCurves joins the curves of attempts, oldest first. An attempt replaces the steps that it repeats.
 * `first` stays that of the newest attempt, because the pace counts from its start.
 */
export function joinCurves(attempts: (Curve | undefined)[]): Curve | undefined {
  const known = attempts.filter((c): c is Curve => c !== undefined && c.first >= 0);
  if (!known.length) return undefined;
  const all = known.reduce((before, c) => ({
    ...c,
    points: [...before.points.filter((p) => p.step < c.first), ...c.points],
    saves: [...before.saves.filter((step) => step < c.first), ...c.saves],
    steps: c.steps || before.steps,
  }));
  return { ...all, first: attempts.at(-1)?.first ?? -1 };
}

/** smooth is the mean of what lies around each point: a loss jumps from step to step. */
export function smooth(points: Point[]): Point[] {
  const reach = Math.floor(points.length / 40);
  let sum = 0;
  let from = 0;
  let to = 0;
  return points.map((p, i) => {
    while (to < Math.min(points.length, i + reach + 1)) sum += points[to++].loss;
    while (from < i - reach) sum -= points[from++].loss;
    return { step: p.step, loss: sum / (to - from) };
  });
}

export interface Learning { first: Point; now: number; step: number; trend: 'falls' | 'rises' | 'flat'; lowest: number }

/**
 * learning gives the trend of a loss, and the step of its lowest running mean. A loss falls only if it ends
 * below its beginning, and close to a lowest point among its last steps.
 */
export function learning(points: Point[]): Learning | undefined {
  if (points.length < 2) return undefined;
  const s = smooth(points);
  const lowest = s.reduce((best, p, i) => (p.loss < s[best].loss ? i : best), 0);
  const [first, now] = [points[0], points[points.length - 1].loss];
  const [began, low, ends] = [s[0].loss, s[lowest].loss, s[s.length - 1].loss];
  const falls = now < first.loss && ends < began && lowest >= s.length * 0.85 - 1 && ends - low <= (began - low) / 10;
  return { first, now, step: points[points.length - 1].step, trend: falls ? 'falls' : now > first.loss && ends > began ? 'rises' : 'flat', lowest: s[lowest].step };
}

/** around keeps the points between two steps, and a neighbour on each side, so that the line reaches both edges. */
export const around = (points: Point[], from: number, to: number): Point[] =>
  points.filter((_, i) => (points[i + 1]?.step ?? Infinity) > from && (points[i - 1]?.step ?? -Infinity) < to);

/** bounds leave out the few points that would flatten all others. */
export function bounds(points: Point[]): [number, number] {
  const v = points.map((p) => p.loss).sort((a, b) => a - b);
  if (!v.length) return [0, 1];
  const lo = v[0];
  const hi = v[Math.floor((v.length - 1) * 0.99)];
  const room = (hi - lo || Math.abs(hi) || 1) * 0.06;
  return [lo - room, hi + room];
}

/** endsAt is when the last step comes, if all go on as fast as those since the start. */
export function endsAt(step: number, steps: number, first: number, started: number, now: number): number {
  const done = step - first;
  if (steps <= step || done <= 0 || now <= started || !started) return 0;
  return now + ((now - started) / done) * (steps - step);
}
