// What a job writes, as a terminal would show it: colours, and lines that are written over,
// as progress bars are. Everything else that a terminal obeys is left out.

export interface Span { text: string; style: string }
/** Line is replaced by another object when it changes. */
export interface Line { n: number; spans: Span[]; text: string }

const most = 5000; // lines that are kept
const widest = 20_000; // characters of a line
const colours = ['black', 'red', 'green', 'yellow', 'blue', 'magenta', 'cyan', 'white'];

interface Row { n: number; chars: string[]; styles: string[]; line?: Line }

export class Terminal {
  private rows: Row[] = [{ n: 1, chars: [], styles: [] }];
  private at = 0; // row
  private column = 0;
  private rest = ''; // the beginning of a sequence whose end is yet to come
  private style = '';
  private look = { fg: '', bold: false, dim: false, italic: false, under: false };

  write(text: string): void {
    text = this.rest + text;
    this.rest = '';
    for (let i = 0; i < text.length;) {
      const c = text.charCodeAt(i);
      if (c === 0x1b) {
        const used = this.sequence(text, i);
        if (used === 0) {
          this.rest = text.slice(i, i + 4096);
          return;
        }
        i += used;
      } else if (c < 0x20 || c === 0x7f) {
        this.control(c);
        i++;
      } else {
        const one = String.fromCodePoint(text.codePointAt(i)!);
        i += one.length;
        if (!/[\u202a-\u202e\u2066-\u2069\u200e\u200f\u0080-\u009f]/.test(one)) this.put(one); // what reorders text would hide some
      }
    }
  }

  /** lines are those that are kept, the newest last. */
  lines(): Line[] {
    return this.rows.map((r) => (r.line ??= drawn(r)));
  }

  private put(one: string): void {
    if (this.column >= widest) return;
    const r = this.rows[this.at];
    while (r.chars.length < this.column) {
      r.chars.push(' ');
      r.styles.push('');
    }
    r.chars[this.column] = one;
    r.styles[this.column] = this.style;
    r.line = undefined;
    this.column++;
  }

  private control(c: number): void {
    if (c === 0x0a) this.down();
    else if (c === 0x0d) this.column = 0;
    else if (c === 0x08) this.column = Math.max(0, this.column - 1);
    else if (c === 0x09) do this.put(' '); while (this.column % 8 && this.column < widest);
  }

  private down(): void {
    this.column = 0;
    if (++this.at < this.rows.length) return;
    this.rows.push({ n: this.rows[this.rows.length - 1].n + 1, chars: [], styles: [] });
    if (this.rows.length > most + 500) this.rows.splice(0, this.rows.length - most);
    this.at = this.rows.length - 1;
  }

  /** sequence obeys one that begins at i and says how long it is; 0: its end is missing. */
  private sequence(text: string, i: number): number {
    const next = text[i + 1];
    if (next === undefined) return 0;
    if (next === ']') return titled(text, i);
    if (next >= ' ' && next <= '/') return text[i + 2] === undefined ? 0 : 3; // a set of characters
    if (next !== '[') return 2;
    const m = /^[0-?]*[ -/]*/.exec(text.slice(i + 2, i + 102))!;
    const end = text[i + 2 + m[0].length];
    if (end === undefined) return 0;
    this.obey(end, m[0]);
    return 3 + m[0].length;
  }

  private obey(what: string, args: string): void {
    const n = Math.max(1, Math.min(Number.parseInt(args, 10) || 1, most));
    const r = this.rows[this.at];
    if (what === 'm') this.dress(args);
    else if (what === 'A') this.at = Math.max(0, this.at - n);
    else if (what === 'B') this.at = Math.min(this.rows.length - 1, this.at + n);
    else if (what === 'C') this.column = Math.min(widest, this.column + n);
    else if (what === 'D') this.column = Math.max(0, this.column - n);
    else if (what === 'G') this.column = Math.min(widest, n - 1);
    else if (what === 'K') {
      const from = args === '1' || args === '2' ? 0 : this.column;
      if (args === '1') for (let i = 0; i <= this.column && i < r.chars.length; i++) r.chars[i] = ' ';
      else {
        r.chars.length = Math.min(r.chars.length, from);
        r.styles.length = r.chars.length;
      }
      r.line = undefined;
    }
  }

  private dress(args: string): void {
    const l = this.look;
    const codes = args.split(/[;:]/).map(Number);
    for (let i = 0; i < codes.length; i++) {
      const c = codes[i];
      if (c === 0) Object.assign(l, { fg: '', bold: false, dim: false, italic: false, under: false });
      else if (c === 1) l.bold = true;
      else if (c === 2) l.dim = true;
      else if (c === 3) l.italic = true;
      else if (c === 4) l.under = true;
      else if (c === 22) l.bold = l.dim = false;
      else if (c === 23) l.italic = false;
      else if (c === 24) l.under = false;
      else if (c >= 30 && c <= 37) l.fg = colours[c - 30];
      else if (c >= 90 && c <= 97) l.fg = colours[c - 90];
      else if (c === 39) l.fg = '';
      else if (c === 38 || c === 48) { // one of many colours: the nearest that can be read on both backgrounds
        const rgb = codes[i + 1] === 2 ? codes.slice(i + 2, i + 5) : palette(codes[i + 2] ?? 0);
        if (c === 38) l.fg = nearest(rgb);
        i += codes[i + 1] === 2 ? 4 : 2;
      }
    }
    this.style = [l.fg && 'ansi-' + l.fg, l.bold && 'ansi-bold', l.dim && 'ansi-dim', l.italic && 'ansi-italic', l.under && 'ansi-under'].filter(Boolean).join(' ');
  }
}

/** titled is how long a title or a link is that begins at i: up to a bell, a string terminator or the end of the line. */
function titled(text: string, i: number): number {
  for (let at = i + 2; at < Math.min(text.length, i + 4096); at++) {
    const c = text.charCodeAt(at);
    if (c === 0x07) return at - i + 1;
    if (c === 0x0a) return at - i;
    if (c === 0x1b) return text[at + 1] === undefined ? 0 : at - i + (text[at + 1] === '\\' ? 2 : 0);
  }
  return text.length - i > 4000 ? 2 : 0;
}

function palette(n: number): number[] {
  if (n < 16) return [n & 1 ? 255 : 0, n & 2 ? 255 : 0, n & 4 ? 255 : 0];
  if (n >= 232) return Array(3).fill(8 + (n - 232) * 10) as number[];
  const v = n - 16;
  return [Math.floor(v / 36), Math.floor(v / 6) % 6, v % 6].map((x) => x * 51);
}

function nearest(rgb: number[]): string {
  const most = Math.max(...rgb);
  if (most - Math.min(...rgb) < 48) return '';
  return colours[rgb.reduce((bits, v, i) => bits | (v > most * 0.6 ? 1 << i : 0), 0)];
}

function drawn(r: Row): Line {
  const spans: Span[] = [];
  for (let i = 0; i < r.chars.length; i++) {
    const last = spans[spans.length - 1];
    if (last && last.style === r.styles[i]) last.text += r.chars[i];
    else spans.push({ text: r.chars[i], style: r.styles[i] });
  }
  return { n: r.n, spans, text: r.chars.join('') };
}

/** marked cuts the spans of a line where a text is found in it, whatever its case. */
export function marked(line: Line, find: string): (Span & { hit: boolean })[] {
  const plain = line.spans.map((s) => ({ ...s, hit: false }));
  const wanted = find.toLowerCase();
  const text = line.text.toLowerCase();
  if (!wanted || text.length !== line.text.length || !text.includes(wanted)) return plain;
  const out: (Span & { hit: boolean })[] = [];
  let at = 0;
  let hit = text.indexOf(wanted);
  for (const s of line.spans) {
    for (let from = 0; from < s.text.length;) {
      const inside = hit >= 0 && at >= hit;
      const border = hit < 0 ? Infinity : inside ? hit + wanted.length : hit;
      const piece = s.text.slice(from, from + Math.min(border - at, s.text.length - from));
      out.push({ text: piece, style: s.style, hit: inside });
      from += piece.length;
      at += piece.length;
      if (inside && at >= hit + wanted.length) hit = text.indexOf(wanted, at);
    }
  }
  return out;
}
