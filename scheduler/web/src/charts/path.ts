import type { Span } from '../fmt/view';

export interface Mark { at: number; ppm: number }
/** Path is a line of a target's chart: of past days, or of a later bound. */
export interface Path { label: string; marks: Mark[]; colour: string; dashed?: boolean; stepped?: boolean }

/** endOf is the last point of a path within a span. A path outside the span has none. */
export function endOf({ marks, stepped }: Path, { from, to }: Span): Mark | undefined {
  const i = marks.findLastIndex((m) => m.at <= to);
  if (i < 0) return undefined;
  const [a, b] = [marks[i], marks.at(i + 1)];
  if (!b) return a.at >= from ? a : undefined;
  return { at: to, ppm: stepped ? a.ppm : a.ppm + ((b.ppm - a.ppm) * (to - a.at)) / (b.at - a.at) };
}
