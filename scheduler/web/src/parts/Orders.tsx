import { Link } from '@tanstack/react-router';
import type { PowerOrder } from '../api/types';
import { orderText } from '../fmt/power';
import { capital } from '../fmt/reason';
import { span, when } from '../fmt/time';
import { Card } from './bits';
import { Well } from './known';
import { EndButton } from './Override';

/** Orders lists what people and calendars demand of devices: who, why and until when. */
export function Orders({ orders, now, zone }: { orders: PowerOrder[]; now: number; zone: string }) {
  const until = (o: PowerOrder) => (o.until_ms ? `${when(o.until_ms, now, zone)}, in ${span(o.until_ms - now)}` : 'somebody ends it');
  return (
    <Card title="Overrides and calendars" sub="whole cluster; in force, and those of the next 24 h" badge={orders.length ? <span className="badge">{orders.length}</span> : null} file="sluice-orders" asks="power" grid={orders.length ? () => ({
      head: ['order', 'where', 'demands', 'why', 'set by', 'from', 'until'],
      rows: orders.map((o) => [`${o.kind}/${o.name}`, o.scope || 'everywhere', orderText(o), o.reason, o.actor, o.from_ms > now ? when(o.from_ms, now, zone) : 'in force', until(o)]),
    }) : undefined}>
      {orders.length === 0 ? <p className="note"><Well asks="power" last="no override">No override or calendar applies. Prices and targets alone decide.</Well></p> : (
        <div className="scroll">
          <table className="rows">
            <thead><tr><th>Rule</th><th>Where</th><th>Why and by whom</th><th>Until</th><th><span className="vh">Action</span></th></tr></thead>
            <tbody>
              {orders.map((o) => (
                <tr key={o.kind + o.name + o.scope}>
                  <td><Link className="b" to="/policies" search={{ doc: `${o.kind}/${o.name}` }}>{capital(orderText(o))}</Link>{o.from_ms > now ? <div className="sm mut">from {when(o.from_ms, now, zone)}</div> : null}</td>
                  <td>{o.scope || 'everywhere'}</td>
                  <td className="wide"><span>{o.reason}</span> <span className="sm mut">{o.kind === 'Calendar' ? `calendar ${o.name}` : o.actor ? `set by ${o.actor}` : 'its author is not known'}</span></td>
                  <td className="sec"><span className="only-s">until </span>{until(o)}</td>
                  <td className="num">{o.kind === 'Override' ? <EndButton name={o.name} /> : null}</td>
                </tr>
              ))}
            </tbody>
          </table>
        </div>
      )}
    </Card>
  );
}
