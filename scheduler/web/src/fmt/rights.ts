import type { Caller } from '../api/types';

// Each function gives the reason why a person may not do something, and '' where they may. The server says what they
// lack; this file only names the action.

const deeds = {
  SubmitJob: 'Submitting jobs',
  CancelJob: 'Changing jobs',
  CheckPool: 'Testing pools',
  AllowAccounts: 'Allowing pool accounts',
  TendDevices: 'Acting on devices',
  ReleaseDevice: 'Releasing devices',
  GpuLogs: 'Reading miners’ logs',
  ApplyService: 'Creating services',
  DrainNodes: 'Draining and resuming nodes',
  RemoveNode: 'Removing nodes',
  TakeIncident: 'Acknowledging incidents',
  IssueToken: 'Adding nodes',
  CloseMonth: 'Closing months',
  GiveCredit: 'Giving credits',
  Reprice: 'Correcting past days',
  UndoImport: 'Reverting imports',
};
export type Deed = keyof typeof deeds;

const changes = new Map([
  ['RoleBinding', 'Changing roles needs'], ['Tariff', 'Setting prices needs'], ['Tenant.budget', 'Setting budgets needs'],
  ['Target', 'Changing targets needs'], ['Override', 'Overrides need'], ['Tenant.prices', 'Setting customer prices needs'],
]);

const asking = 'Your permissions are not known yet.';

export function barred(who: Caller | undefined, deed: Deed): string {
  if (!who) return asking;
  return who.may.includes(deed) ? '' : `${deeds[deed]} needs ${who.lacks[deed] ?? 'another role'}.`;
}

/** barredAt is for deeds at sites: some people operate chosen sites only. */
export function barredAt(who: Caller | undefined, deed: Deed, sites: string[]): string {
  const own = who?.sites ?? [];
  return barred(who, deed) || (own.length && sites.some((s) => !own.includes(s)) ? `You operate only ${own.join(', ')}.` : '');
}

/** barredFrom is for documents of a kind, which may be mistyped. */
export function barredFrom(who: Caller | undefined, kind: string): string {
  if (!who) return asking;
  const role = who.lacks[Object.hasOwn(who.lacks, kind) ? kind : 'ApplyPolicy'];
  return role ? `${changes.get(kind) ?? 'Changing this document needs'} ${role}.` : '';
}
