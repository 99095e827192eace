import type { Node } from '../api/types';
import { stateText } from '../fmt/node';
import { State } from './bits';

/** NodeState shows whether a node answers and takes work, with the reason of its drain. */
export function NodeState({ node }: { node: Node }) {
  const { state, reason } = node.maintenance;
  return (
    <span className="controls">
      {state && node.state === 'ready' ? null : <State>{stateText(node)}</State>}
      {state ? <><State>{state}</State><span className="sec">{reason}</span></> : null}
    </span>
  );
}
