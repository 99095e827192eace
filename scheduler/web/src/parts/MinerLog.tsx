import { useEffect, useRef, useState } from 'react';
import { Button, Checkbox } from '@mantine/core';
import { useMutation, useQuery } from '@tanstack/react-query';
import { ApiError } from '../api/client';
import { readMinerLog } from '../api/log';
import { useCaller } from '../api/queries';
import type { Gpu } from '../api/types';
import { Terminal } from '../fmt/ansi';
import { save } from '../fmt/csv';
import { barredAt } from '../fmt/rights';
import { Fail } from './bits';
import { Loading } from './known';
import { LogLine } from './LogView';

const shownLines = 200;

async function lastLines(id: string, previous: boolean, signal: AbortSignal) {
  const { blob, ended } = await readMinerLog(id, { previous, tail: shownLines }, signal);
  const terminal = new Terminal();
  terminal.write(await blob.text());
  return { lines: blob.size ? terminal.lines() : [], ended };
}

/** MinerLog shows the end of a miner's output. The run before the newest tells why a miner has restarted. */
export function MinerLog({ of: g }: { of: Gpu }) {
  const barred = barredAt(useCaller().data, 'GpuLogs', [g.site]);
  if (!g.address && !barred) return <Lines key={g.id} id={g.id} />;
  return (
    <section className="card" aria-label="Miner’s log">
      <header><h2>Miner’s log</h2></header>
      <p className="note">{g.address ? `This ASIC keeps its own log. Open its web interface at ${g.address}.` : barred}</p>
    </section>
  );
}

function Lines({ id }: { id: string }) {
  const [previous, setPrevious] = useState(false);
  const { data, error } = useQuery({
    queryKey: ['miner-log', id, previous], queryFn: ({ signal }) => lastLines(id, previous, signal), refetchInterval: 5e3, retry: false,
  });
  const download = useMutation({
    mutationFn: () => readMinerLog(id, { previous }), onSuccess: ({ blob }) => save(`miner-${id.replace('/', '-')}.log`, blob),
  });
  const box = useRef<HTMLPreElement>(null);
  const follows = useRef(true);
  useEffect(() => {
    if (follows.current && box.current) box.current.scrollTop = box.current.scrollHeight;
  }, [data]);
  const onScroll = ({ scrollTop, clientHeight, scrollHeight }: HTMLElement) => { follows.current = scrollTop + clientHeight > scrollHeight - 24; };
  const absent = error instanceof ApiError && error.kind === 'not found';
  const failure = (absent ? null : error) ?? download.error;
  return (
    <section className="card" aria-label="Miner’s log">
      <header>
        <h2>Miner’s log</h2>
        {data?.ended ? <span className="mut sm">this miner has ended</span> : null}
        <span className="grow" />
        <Checkbox size="xs" label="Previous run" checked={previous} onChange={(e) => setPrevious(e.currentTarget.checked)} />
        <Button loading={download.isPending} disabled={!data?.lines.length} onClick={() => download.mutate()}>Download</Button>
      </header>
      {failure ? <div className="pad"><Fail error={failure} /></div> : null}
      {absent ? <p className="note">{previous ? 'The node has no earlier run of a miner on this device.' : 'The node has no log of a miner on this device.'}</p> : null}
      {!data && !error ? <Loading /> : null}
      {data && !data.lines.length ? <p className="note">The miner has written nothing so far.</p> : null}
      {data?.lines.length && !absent ? (
        <pre className="log miner" ref={box} tabIndex={0} onScroll={(e) => onScroll(e.currentTarget)}>
          {data.lines.map((line) => <LogLine key={line.n} line={line} />)}
        </pre>
      ) : null}
    </section>
  );
}
