import type { ReactNode } from 'react';
import { Button } from '@mantine/core';
import type { Editing } from '../api/edit';
import { keyOf } from '../fmt/undo';

const shown = 3;

/** Replaces asks before an edit overwrites documents that the person did not open. `children` are other ways out. */
export function Replaces({ edit: { replaces, allow }, children }: { edit: Editing; children?: ReactNode }) {
  if (!replaces.length) return null;
  return (
    <div className="failure replaces" role="alert">
      {replaces.slice(0, shown).map((c) => <p key={keyOf(c)}><b>{keyOf(c)} exists.</b> This would change it: <span className="mono">{c.fields.join('; ')}</span></p>)}
      {replaces.length > shown ? <p>It would also change {replaces.length - shown} more.</p> : null}
      <div className="filters wrap">{children}<Button onClick={allow}>{replaces.length > 1 ? 'Replace them' : 'Replace it'}</Button></div>
    </div>
  );
}
