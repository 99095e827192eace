import { Link } from '@tanstack/react-router';
import { useCaller, useStatus } from '../api/queries';

const gaps: Record<string, string> = { critical: ' about critical incidents', warning: ' about warnings' };

/** NoAlerts says that incidents would reach nobody. It speaks only of Sluice's own messages, as Prometheus may alert people too. */
export function NoAlerts() {
  const status = useStatus().data;
  const caller = useCaller().data;
  if (!status?.unnotified.length || !caller) return null;
  if (status.notifications_off) return <p className="sm sec">Sluice’s own alerts are turned off.</p>;
  return (
    <p className="sm sec">
      Sluice itself notifies nobody{gaps[status.unnotified.join()] ?? ' when something breaks'}.{' '}
      {caller.may.includes('SetReceiver')
        ? <Link className="lnk inline" to="/settings" search={{ form: 'alerts' }}>Set up alerts</Link>
        : 'To get alerts, ask an admin.'}
    </p>
  );
}
