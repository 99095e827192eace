package fleet

// Readings is the number of readings of a steady miner from one full reading to the next.
const Readings = fullReadEvery * 3 / 4 / maxSlowdown
