import { Link } from '@tanstack/react-router';
import type { Incident } from '../api/types';
import { sorts, word } from '../fmt/incident';
import { State } from './bits';
import { IncidentWhat } from './IncidentWhat';
import { useOld, Well } from './known';

/**
 * Alarms stands above everything else on the fleet page: who sees only this card knows
 * the worst of each kind that is wrong. While nothing is, it says in one line what was
 * looked at.
 */
export function Alarms({ list, elsewhere }: { list: Incident[] | undefined; elsewhere: number }) {
  const old = useOld('incidents');
  if (!list) return <p className="calm" role="status"><span className="dot late" aria-hidden="true" /> {old ? 'The incidents are not known.' : 'Asking the server…'}</p>;
  if (list.length === 0 && elsewhere) {
    return (
      <p className="calm" role="status">
        <Well asks="incidents" last="no incident here">This place has no incident.</Well>
        <Link className="lnk" to="/incidents" search={{ scope: undefined }}>The cluster has {elsewhere}</Link>
      </p>
    );
  }
  if (list.length === 0) {
    return <p className="calm" role="status"><Well asks="incidents" last="no incident"><span className="dot" aria-hidden="true" /> Nothing is broken · every node answers · every cap and target holds</Well></p>;
  }
  return (
    <section className={'card alarms' + (list[0].severity === 'critical' ? ' grave' : '')} aria-label="Incidents">
      <ul aria-live="polite">
        {sorts(list).map(({ kind, first, count }) => (
          <li key={kind}>
            <State>{word(kind)}</State>
            <IncidentWhat of={first} />
            {count > 1 ? <Link className="lnk sm" to="/incidents" search={{ kind }}>and {count - 1} more</Link> : null}
            <span className="sec">{first.text}</span>
          </li>
        ))}
      </ul>
    </section>
  );
}
