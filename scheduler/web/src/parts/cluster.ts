import { useMemo } from 'react';
import { useStatus } from '../api/queries';
import { type Feature, isShown } from '../fmt/features';
import { rateFormat, type RateFormat } from '../fmt/rate';

/** useSmall is true for a rig or a few, which get a short dashboard. */
export const useSmall = (): boolean => useStatus().data?.small ?? false;

/** useShown returns the test of whether the dashboard shows a feature. */
export function useShown(): (feature: Feature) => boolean {
  const status = useStatus().data;
  return (feature) => isShown(status, feature);
}

/** useRate returns the cluster's format for money per hour or per day. */
export function useRate(): RateFormat {
  const { currency = '', small = false } = useStatus().data ?? {};
  return useMemo(() => rateFormat(currency, small), [currency, small]);
}
