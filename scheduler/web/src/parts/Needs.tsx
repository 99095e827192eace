import { Link } from '@tanstack/react-router';
import type { Incident } from '../api/types';
import { word } from '../fmt/incident';
import { money } from '../fmt/number';
import { span } from '../fmt/time';
import { Card, Code, State } from './bits';
import { IncidentWhat } from './IncidentWhat';
import { Loading, Well } from './known';

/** Needs lists the devices and nodes that are not well, the worst first. */
export function Needs({ list, now, currency }: { list: Incident[] | undefined; now: number; currency: string }) {
  const ill = (list ?? []).filter((i) => i.node && !i.document);
  return (
    <Card title="Needs a look" sub="worst first" badge={ill.length ? <span className="badge bad">{ill.length}</span> : null} id="health" asks="incidents" command="sluice incident list" tools={<Link className="lnk sm" to="/incidents">All incidents</Link>}>
      {!list ? <Loading /> : ill.length === 0 ? <p className="note"><Well asks="incidents" last="no faulty device or node">No device or node has a fault.</Well></p> : (
        <div className="scroll">
          <table className="rows">
            <thead><tr><th>State</th><th>Subject</th><th>Why</th><th className="num">Costs {currency}/h</th><th className="num">For</th></tr></thead>
            <tbody>
              {ill.slice(0, 50).map((i) => (
                <tr key={i.key}>
                  <td><State>{word(i.kind)}</State></td>
                  <td className="nw"><IncidentWhat of={i} />{i.owner ? <div className="sm mut">{i.owner} has it</div> : null}</td>
                  <td className="sec wide"><Code>{i.code}</Code> {i.text}</td>
                  <td className="num">{i.cost_micro_per_hour < 0 ? 'not known' : money(i.cost_micro_per_hour, 2)}<span className="only-s"> {i.cost_micro_per_hour < 0 ? '' : currency + '/h'}</span></td>
                  <td className="num sec hide-s">{i.since_ms ? span(now - i.since_ms) : 'a moment'}</td>
                </tr>
              ))}
            </tbody>
          </table>
        </div>
      )}
    </Card>
  );
}
