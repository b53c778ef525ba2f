// Bluetooth LE as a radio, without connections or pairing: a frame is advertised for a moment, and
// everyone who scans hears it. The controller belongs to this radio alone. Sections are those of
// Bluetooth Core 5.0, Vol 2 Part E.

import type { Duplex } from 'node:stream'
import { type Clock, describeError, type Logger, type Random, sleep } from '@myelin/base'
import type { Radio } from '../../bitchat/radio.ts'
import { AdvertisementReader, encodeAdvertisement } from './advertisements.ts'
import { HciController } from './hci-controller.ts'

const commands = {
  setEventMask: 0x0c01,
  reset: 0x0c03,
  setLowEnergyEventMask: 0x2001,
  setRandomAddress: 0x2005,
  setAdvertisingAddress: 0x2035,
  setAdvertisingParameters: 0x2036,
  setAdvertisingData: 0x2037,
  enableAdvertising: 0x2039,
  setScanParameters: 0x2041,
  enableScan: 0x2042,
} as const
/** The one advertising set that is used. */
const set = 0
const randomAddress = 1
const phy1M = 1
/** 20 ms in units of 0.625 ms, which is the shortest interval. */
const advertisingInterval = [0x20, 0, 0]
/** An interval, and the 10 ms by which a controller may delay an advertisement. */
const onAirMs = 30
/** 30 ms on each channel, without a pause. */
const scanInterval = [0x30, 0]
/** The pause before a lost controller is opened again. */
const reopenMs = 2000

export interface BluetoothRadioParts {
  /** Opens the stream to the controller. */
  readonly connect: () => Promise<Duplex>
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
}

export class BluetoothRadio implements Radio, AsyncDisposable {
  readonly #parts: BluetoothRadioParts
  readonly #reader = new AdvertisementReader()
  #controller: HciController | undefined
  #heard: ((frame: Uint8Array) => void) | undefined
  #isClosed = false

  private constructor(parts: BluetoothRadioParts) {
    this.#parts = parts
  }

  /** Rejects if the controller cannot be set up. One that is lost later is opened again. */
  static async open(parts: BluetoothRadioParts): Promise<BluetoothRadio> {
    const radio = new BluetoothRadio(parts)
    await radio.#open()
    return radio
  }

  async send(frame: Uint8Array): Promise<void> {
    const controller = this.#controller
    if (controller === undefined) return
    const data = encodeAdvertisement(frame)
    try {
      // §7.8.54: complete data, which the controller should not split.
      await controller.command(commands.setAdvertisingData, set, 3, 1, data.length, ...data)
      await controller.command(commands.enableAdvertising, 1, 1, set, 0, 0, 0)
      await sleep(this.#parts.clock, onAirMs)
      await controller.command(commands.enableAdvertising, 0, 1, set, 0, 0, 0)
    } catch {
      // The frame is lost, and the end of the controller is reported where it is opened.
    }
  }

  listen(heard: (frame: Uint8Array) => void): Disposable {
    this.#scan(heard)
    return { [Symbol.dispose]: () => this.#scan(undefined) }
  }

  /** Leaves the controller silent. */
  async [Symbol.asyncDispose](): Promise<void> {
    const controller = this.#controller
    this.#isClosed = true
    this.#controller = undefined
    await controller?.command(commands.reset).catch(() => {})
    controller?.close()
  }

  #scan(heard: ((frame: Uint8Array) => void) | undefined): void {
    this.#heard = heard
    // §7.8.65: duplicates are not filtered, because a controller may judge them by their address.
    this.#controller?.command(commands.enableScan, heard ? 1 : 0, 0, 0, 0, 0, 0).catch(() => {})
  }

  async #open(): Promise<void> {
    const { connect, clock, random, logger } = this.#parts
    const controller = new HciController(await connect(), clock, (event) => {
      for (const frame of this.#reader.read(event)) this.#heard?.(frame)
    })
    await setUp(controller, random)
    if (this.#isClosed) return controller.close()
    this.#controller = controller
    if (this.#heard !== undefined) this.#scan(this.#heard)
    void controller.ended.then((error) => {
      if (this.#isClosed) return
      this.#controller = undefined
      logger.log('warn', 'radio-failed', { reason: describeError(error) })
      this.#reopen()
    })
  }

  #reopen(): void {
    const { clock, logger } = this.#parts
    clock.setTimer(reopenMs, () => {
      if (this.#isClosed) return
      this.#open().then(
        () => logger.log('info', 'radio-resumed'),
        () => this.#reopen(),
      )
    })
  }
}

async function setUp(controller: HciController, random: Random): Promise<void> {
  // A private address that cannot be resolved has 00 as its highest bits (Vol 6 Part B §1.3.2.2).
  const address = random.fill(new Uint8Array(6))
  address[5] = (address[5] as number) & 0x3f
  const noPeer = [0, 0, 0, 0, 0, 0, 0]
  const [allChannels, anyPower, passive] = [7, 0x7f, 0]
  await controller.command(commands.reset)
  // §7.3.1 and §7.8.1: events of Bluetooth LE, and of those only extended advertising reports.
  await controller.command(commands.setEventMask, 0, 0, 0, 0, 0, 0, 0, 0x20)
  await controller.command(commands.setLowEnergyEventMask, 0, 0x10, 0, 0, 0, 0, 0, 0)
  await controller.command(commands.setRandomAddress, ...address)
  // §7.8.53: no one can connect or ask for more.
  await controller.command(
    commands.setAdvertisingParameters,
    ...[set, 0, 0, ...advertisingInterval, ...advertisingInterval, allChannels, randomAddress],
    ...[...noPeer, 0, anyPower, phy1M, 0, phy1M, 0, 0],
  )
  await controller.command(commands.setAdvertisingAddress, set, ...address)
  await controller.command(
    commands.setScanParameters,
    ...[randomAddress, 0, phy1M, passive, ...scanInterval, ...scanInterval],
  )
}
