import type { Status } from '../api/types';

/** Feature is a part of the dashboard that not every cluster needs. */
export type Feature = keyof Status['in_use'];

/** A larger cluster is offered these features before it uses them. */
const offeredEarly: Feature[] = ['targets', 'jobs', 'demand_response'];

/** isShown tells whether the dashboard shows the cards and menu entries of a feature. Their addresses always work. */
export const isShown = (status: Status | undefined, feature: Feature): boolean =>
  status !== undefined && (status.in_use[feature] || (!status.small && offeredEarly.includes(feature)));
