import type { Benchmark } from '../api/types';
import { hashrate } from './number';

/** within is half of a figure's 95 % interval as a share of it, in ppm. */
export const within = (b: Benchmark) => (b.hashrate > 0 ? Math.min(1e6, Math.ceil(((b.high - b.low) * 1e6) / (2 * b.hashrate))) : 1e6);

/** perJoule of milli-hashes, in the largest unit that keeps a whole part. */
export const perJoule = (milli: number) => (milli < 0 ? 'not known' : hashrate(milli).replace(/\/s$/, '/J'));
