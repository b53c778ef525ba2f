// Chooses the devices that take part in a round: those that can afford it, and among them the ones that
// have trained least, so that the same few do not do all the work.

/** What a device says about itself. */
export interface DeviceState {
  /** The charge of the battery from 0 to 1. A device without a battery says 1. */
  readonly battery: number
  readonly isCharging: boolean
  /** The free memory in bytes. */
  readonly memoryBytes: number
  /** Bytes a second, in the slower direction. */
  readonly bandwidth: number
  /** Whether the connection costs money for each byte. */
  readonly isMetered?: boolean
}

/** What a round asks of a device. */
export interface DeviceLimits {
  /** The least charge of a device that is not charging, from 0 to 1. */
  readonly batteryMin: number
  readonly memoryBytesMin: number
  /** The most seconds that sending and receiving the weights may take. */
  readonly transferSecMax: number
}

/** Why a device does not take part. */
export type DeviceFault = 'battery_low' | 'connection_metered' | 'connection_slow' | 'memory_short'

/** Returns why the device cannot take part; undefined if it can. `bytes` go each way. */
export function deviceFault(
  device: DeviceState,
  limits: DeviceLimits,
  bytes: number,
): DeviceFault | undefined {
  const { battery, isCharging, memoryBytes, bandwidth, isMetered = false } = device
  // A comparison with NaN is false, so a device that sends nonsense does not take part.
  if (!(isCharging || battery >= limits.batteryMin)) return 'battery_low'
  if (!(memoryBytes >= limits.memoryBytesMin)) return 'memory_short'
  if (isMetered) return 'connection_metered'
  const isFast = bandwidth > 0 && (2 * bytes) / bandwidth <= limits.transferSecMax
  return isFast ? undefined : 'connection_slow'
}
