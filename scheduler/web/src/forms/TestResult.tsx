import type { TestReceiverResponse } from '../api/types';
import { sentence } from './receiver';

/** TestResult says whether each destination has accepted the test message, or else what to do. */
export function TestResult({ result }: { result: TestReceiverResponse | undefined }) {
  const deliveries = result?.deliveries ?? [];
  return (
    <>
      <div role="status" className="outcome">
        {deliveries.filter((d) => !d.error).map((d) => <p key={d.destination}><b>The test message was sent:</b> {d.destination}. Check that it has arrived.</p>)}
      </div>
      {deliveries.filter((d) => d.error).map((d) => (
        <div key={d.destination} className="failure" role="alert">
          <p><b>Not sent:</b> {d.destination}.</p>
          <p>{sentence(d.error)} {d.next ? sentence(d.next) : null}</p>
        </div>
      ))}
    </>
  );
}
