import { Link } from '@tanstack/react-router';
import type { Incident } from '../api/types';
import { word } from '../fmt/incident';
import { placeText } from '../fmt/node';
import { cents } from '../fmt/number';
import { span } from '../fmt/time';
import { Code, State } from './bits';
import { IncidentOwner } from './IncidentOwner';
import { IncidentWhat } from './IncidentWhat';
import { StepControl } from './NextSteps';

export const IncidentTable = ({ list, now, currency }: { list: Incident[]; now: number; currency: string }) => (
  <div className="scroll">
    <table className="rows incidents">
      <thead>
        <tr>
          <th>State</th><th>Subject</th><th>Cause and next step</th>
          <th className="num">Costs {currency}/h</th><th className="num">For</th><th>Owner</th>
        </tr>
      </thead>
      <tbody>{list.map((i) => <Row key={i.key} i={i} now={now} currency={currency} />)}</tbody>
    </table>
  </div>
);

function Row({ i, now, currency }: { i: Incident; now: number; currency: string }) {
  const cost = i.cost_micro_per_hour;
  return (
    <tr>
      <td><State>{word(i.kind)}</State></td>
      <td className="what">
        <IncidentWhat of={i} />
        {i.node && i.what !== i.node
          ? <div className="sm"><Link className="lnk" to="/nodes/$id" params={{ id: i.node }}>node {i.node}</Link></div>
          : null}
        {i.site && i.what !== i.site && i.kind !== 'over-cap' ? <div className="sm mut">{placeText(i)}</div> : null}
      </td>
      <td className="wide">
        <div>{i.text} <Code>{i.code}</Code></div>
        {i.next ? <div className="sm sec">To do: {i.next}.</div> : null}
        <div className="controls">{i.steps.map((s) => <StepControl key={s.command} step={s} />)}</div>
      </td>
      <td className="num">{cost < 0 ? <><span className="only-s">cost </span>not known</> : cents(cost)}<span className="only-s"> {cost < 0 ? '' : currency + '/h'}</span></td>
      <td className="num sec since"><span className="only-s">for </span>{i.since_ms ? span(now - i.since_ms) : 'a moment'}</td>
      <td className="who"><IncidentOwner of={i} now={now} /></td>
    </tr>
  );
}
