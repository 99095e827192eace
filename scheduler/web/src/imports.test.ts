import { expect, test } from 'vitest';

const sources = import.meta.glob<string>('/src/**/*.{ts,tsx}', { query: '?raw', import: 'default', eager: true });

/** The files that a file imports, also for types only or on demand. */
function importsOf(file: string): string[] {
  return [...sources[file].matchAll(/\b(?:from|import)[\s(]*['"](\.[^'"]*)['"]/g)].flatMap(([, name]) => {
    const path = new URL(name, `file://${file}`).pathname;
    return ['', '.ts', '.tsx', '/index.ts', '/index.tsx'].map((end) => path + end).filter((found) => found in sources);
  });
}

test('imports form no circle', () => {
  const circles: string[] = [];
  const seen = new Set<string>();
  function visit(file: string, trail: string[]) {
    if (trail.includes(file)) circles.push([...trail.slice(trail.indexOf(file)), file].join(' → '));
    if (seen.has(file)) return;
    seen.add(file);
    for (const next of importsOf(file)) visit(next, [...trail, file]);
  }
  for (const file of Object.keys(sources)) visit(file, []);
  expect(importsOf('/src/main.tsx')).not.toEqual([]);
  expect(circles).toEqual([]);
});
