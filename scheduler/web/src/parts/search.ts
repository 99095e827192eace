import type { Colouring } from '../theme/colouring';

/** FleetSearch is what the address of the fleet page holds, so that a view can be mailed. */
export interface FleetSearch { colour?: Colouring; open?: string }
