// Opens the radio that a setting names.

import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, constants, openSync } from 'node:fs'
import { connect, type Socket } from 'node:net'
import { isatty, ReadStream } from 'node:tty'
import { type Clock, describeError, type Logger, type Random } from '@myelin/base'
import { NodeError } from '@myelin/feature'
import type { Radio } from '../../bitchat/radio.ts'
import { BluetoothRadio } from './bluetooth-radio.ts'
import { openMulticastRadio } from './multicast-radio.ts'
import { parseRadio } from './radio-address.ts'

const connectMsMax = 5000

export interface RadioParts {
  readonly settings: { readonly interface: string | undefined }
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
}

/** Throws `NODE_RADIO` if the radio cannot be used. */
export async function openRadio(text: string, parts: RadioParts): Promise<Radio & AsyncDisposable> {
  const { settings, clock, random } = parts
  const logger = parts.logger.child({ radio: text })
  try {
    const place = parseRadio(text)
    if (place === undefined) throw new Error('its IP address or its port is not valid')
    if (place.kind === 'multicast')
      return await openMulticastRadio({ ...place, interface: settings.interface, clock, logger })
    const connect = async () =>
      place.kind === 'serial' ? openSerial(place.path) : await openTcp(place.host, place.port)
    return await BluetoothRadio.open({ connect, clock, random, logger })
  } catch (cause) {
    const message = `cannot use the radio ${text}: ${describeError(cause)}; see bitchat.radios and bitchat.interface`
    throw new NodeError('NODE_RADIO', message, { kind: 'usage', cause })
  }
}

async function openTcp(host: string, port: number): Promise<Socket> {
  const socket = connect({ host, port, noDelay: true })
  try {
    await once(socket, 'connect', { signal: AbortSignal.timeout(connectMsMax) })
  } catch (error) {
    socket.destroy()
    throw error
  }
  return socket
}

/** The speed and the flow control of the line stay as they are. */
function openSerial(path: string): Socket {
  const file = openSync(path, constants.O_RDWR | constants.O_NOCTTY | constants.O_NONBLOCK)
  try {
    if (!isatty(file)) throw new Error('it is not a serial device')
    // The raw mode of Node.js still changes line ends in what is written.
    const { status } = spawnSync('stty', ['raw', '-echo'], { stdio: [file, 'ignore', 'ignore'] })
    if (status !== 0) throw new Error('the program stty cannot set it to raw mode')
    return new ReadStream(file)
  } catch (error) {
    closeSync(file)
    throw error
  }
}
