// A target as a form holds it, and the document that it stands for. What people
// type stays text: the server says what is wrong with it, and where.

export interface PathPoint { date: string; min: string }
export interface Draft {
  name: string; site: string; hall: string; model: string; measure: string; of: string; use: string;
  min: string; max: string; path: PathPoint[]; tier: string; from: string; until: string;
}

export const blank: Draft = { name: 'ai-share', site: '', hall: '', model: '', measure: 'devices', of: 'owned', use: 'training', min: '20', max: '', path: [], tier: '', from: '', until: '' };

/** plain text needs no quotes in YAML and cannot be taken for anything else. */
const word = (s: string) => (/^[A-Za-z][A-Za-z0-9_./-]*$/.test(s) && !/^(true|false|yes|no|on|off|null|y|n)$/i.test(s) ? s : JSON.stringify(s));
const date = (s: string) => (/^\d{4}-\d\d-\d\d$/.test(s) ? s : JSON.stringify(s));
const percent = (s: string) => {
  const n = s.trim().replace(',', '.').replace(/\s*%$/, '');
  return /^\d+(\.\d+)?$/.test(n) ? n + '%' : JSON.stringify(s);
};

/** documentOf writes the draft as YAML. A path takes the place of the least share. */
export function documentOf(d: Draft): string {
  const scope = [['site', d.site], ['hall', d.hall], ['model', d.model]].filter(([, v]) => v).map(([k, v]) => `${k}: ${word(v)}`);
  const lines = ['kind: Target', 'name: ' + word(d.name.trim())];
  if (scope.length) lines.push(`scope: {${scope.join(', ')}}`);
  lines.push('measure: ' + d.measure, 'of: ' + (d.measure === 'devices' ? d.of : 'active'), 'use: ' + word(d.use.trim()));
  if (d.path.length) lines.push('glide:', ...d.path.map((p) => `  - {date: ${date(p.date)}, min: ${percent(p.min)}}`));
  else if (d.min.trim()) lines.push('min: ' + percent(d.min));
  if (d.max.trim()) lines.push('max: ' + percent(d.max));
  if (d.tier.trim()) lines.push('tier: ' + (/^\d+$/.test(d.tier.trim()) ? d.tier.trim() : JSON.stringify(d.tier)));
  if (d.from) lines.push('from: ' + date(d.from));
  if (d.until) lines.push('until: ' + date(d.until));
  return lines.join('\n') + '\n';
}

const text = (s: string) => {
  const v = s.trim();
  if (!v.startsWith('"')) return v.replace(/^'(.*)'$/, (_, inner: string) => inner.replaceAll("''", "'"));
  try {
    return String(JSON.parse(v));
  } catch {
    return v;
  }
};

/** draftOf reads a target as the server writes it. */
export function draftOf(yaml: string): Draft {
  const out: Draft = { ...blank, min: '', path: [] };
  for (const m of yaml.matchAll(/date: "?(\d{4}-\d\d-\d\d)"?,\s*min: "?([\d.]+)%"?/g)) out.path.push({ date: m[1], min: m[2] });
  for (const m of yaml.matchAll(/(?:^|[{,])[ \t]*(site|hall|model): *("(?:[^"\\]|\\.)*"|[^,}\n]*)/gm)) out[m[1] as 'site' | 'hall' | 'model'] = text(m[2]);
  for (const m of yaml.matchAll(/^(name|measure|of|use|min|max|tier|from|until): *(.*)$/gm)) {
    out[m[1] as 'name'] = text(m[2]).replace(m[1] === 'min' || m[1] === 'max' ? /%$/ : /$^/, '');
  }
  return out;
}

/** rising makes the draft's minimum rise from 0 % to its value on the day `by`, as `sluice target set --by` does. */
export const rising = (d: Draft, today: string, by: string): Draft => ({ ...d, path: [{ date: d.from || today, min: '0' }, { date: by, min: d.min }] });

/** freeName proposes a name that no target has, such as ai-share, ai-share-2 or kas-share. */
export function freeName(taken: string[], use = blank.use): string {
  const base = `${use === 'training' ? 'ai' : use.replace(/^.*\//, '').toLowerCase().replace(/[^a-z0-9]+/g, '-').slice(0, 50)}-share`;
  let name = base;
  for (let n = 2; taken.includes(name); n++) name = `${base}-${n}`;
  return name;
}
