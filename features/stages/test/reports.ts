import type { StageReport } from '../src/stage-report.ts'

export function reportOf(first: number, last: number): StageReport {
  return {
    model: 'org/tiny',
    origin: null,
    weights: '0123abcd',
    first,
    last,
    layerCount: 30,
    dtype: 'float32',
    device: 'cpu',
    sessions: 2,
    memoryBytes: 5e6,
    memoryBytesMax: 1e9,
    load: 0.25,
    tokensPerSecond: 12.34,
    tokens: 500,
  }
}
