import { type Line, Terminal } from './ansi';

const mostLines = 5000;

/** nodesOf lists the nodes of an attempt's devices in the order of their ranks. */
export const nodesOf = (devices: string[]): string[] => [...new Set(devices.map((id) => id.slice(0, id.lastIndexOf('/'))))];

interface Source { terminal: Terminal; decoder: TextDecoder; lines: Line[]; placed: number; changed: boolean }

/**
 * MergedLog shows the logs of several nodes as one, in the order in which their lines arrive. Each node has its own
 * terminal, so a progress bar overwrites only its own line. The lines of a named node begin with its name.
 */
export class MergedLog {
  private sources = new Map<string, Source>();
  private order: { node: string; own: number; n: number; from?: Line; shown?: Line }[] = [];
  private count = 0;

  write(node: string, piece: Uint8Array): void {
    const source = this.sources.get(node) ?? { terminal: new Terminal(), decoder: new TextDecoder(), lines: [], placed: 0, changed: false };
    this.sources.set(node, source);
    source.terminal.write(source.decoder.decode(piece, { stream: true }));
    source.changed = true;
  }

  /** lines returns the kept lines, the newest last. A line stays the same object until it changes. */
  lines(): Line[] {
    for (const [node, source] of this.sources) {
      if (source.changed) this.place(node, source);
    }
    this.order = this.order.slice(-mostLines);
    return this.order.flatMap((entry) => {
      const { lines } = this.sources.get(entry.node)!;
      const line = lines[entry.own - lines[0].n] as Line | undefined;
      if (line && line !== entry.from) {
        const prefix = entry.node && `${entry.node}: `;
        entry.from = line;
        entry.shown = { n: entry.n, text: prefix + line.text, spans: prefix ? [{ text: prefix, style: 'ansi-dim' }, ...line.spans] : line.spans };
      }
      return entry.shown ?? [];
    });
  }

  private place(node: string, source: Source): void {
    source.changed = false;
    source.lines = source.terminal.lines();
    const begun = source.lines.at(-1)?.text === '' ? source.lines.slice(0, -1) : source.lines;
    for (const { n } of begun) {
      if (n <= source.placed) continue;
      this.count += n - source.placed; // Lines that the terminal has dropped count too.
      source.placed = n;
      this.order.push({ node, own: n, n: this.count });
    }
  }
}
