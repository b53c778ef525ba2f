// One connection to an MQTT broker, on which the bridge decides when a message is acknowledged.

import { describeError } from '@myelin/base'
import type { IClientOptions, IConnackPacket, IPublishPacket, MqttClient } from 'mqtt'
import type { BrokerConnection } from './broker-link.ts'
import { connectMs, pingMs, sentMax } from './limits.ts'

export interface MqttConnection extends BrokerConnection {
  readonly client: MqttClient
}

export interface MqttDial {
  readonly mqtt: Pick<typeof import('mqtt'), 'connect' | 'ReasonCodes'>
  readonly url: string
  readonly options: IClientOptions
  readonly signal: AbortSignal
  /** Called before the first message. */
  begin(isResumed: boolean, acknowledge: (number: number) => void): void
  receive(packet: IPublishPacket, readOn: () => void): void
  qosOf(filter: string): 0 | 1
}

/** Given to the client's callback, it makes the client read on without acknowledging. */
const notYet = new Error('the message is not safe yet')
const silences = ['Keepalive timeout', 'connack timeout']

export async function dialMqtt(dial: MqttDial): Promise<MqttConnection> {
  const { mqtt, signal } = dial
  const client = mqtt.connect(dial.url, {
    ...dial.options,
    protocolVersion: 5,
    reconnectPeriod: 0,
    resubscribe: false,
    connectTimeout: connectMs,
    keepalive: pingMs / 1000,
  })
  let reason: string | undefined
  let isOpen = true
  const close = async () => {
    isOpen = false
    await client.endAsync(true)
  }
  const closed = new Promise<string>((resolve) =>
    client.once('close', () => {
      signal.removeEventListener('abort', close)
      void close()
      resolve(reason ?? 'it has closed the connection')
    }),
  )
  signal.addEventListener('abort', close)
  client.on('error', (error) => {
    reason ??= silences.includes(error.message)
      ? 'it does not answer in time'
      : describeError(error)
  })
  client.on('disconnect', ({ reasonCode = 0 }) => {
    const words: Readonly<Record<number, string>> = mqtt.ReasonCodes
    reason ??= `it has ended the connection: ${words[reasonCode] || reasonCode}`
  })
  // The client would acknowledge one message before it reads the next, or anything else. So the bridge
  // writes PUBACK itself (MQTT 5.0 §3.4).
  const acknowledge = (number: number) => {
    if (isOpen) client.stream.write(Buffer.of(0x40, 2, number >> 8, number & 0xff))
  }
  client.handleMessage = (packet, done) => {
    if (isOpen) dial.receive(packet, () => done(notYet))
  }
  const accepted = new Promise<IConnackPacket>((resolve) =>
    client
      .on('packetreceive', (packet) => {
        if (packet.cmd === 'connack' && !packet.reasonCode)
          dial.begin(packet.sessionPresent, acknowledge)
      })
      .once('connect', resolve),
  )
  const answer = await Promise.race([accepted, closed])
  if (typeof answer === 'string') throw new Error(answer)
  return {
    client,
    closed,
    close,
    window: Math.min(sentMax, answer.properties?.receiveMaximum ?? sentMax),
    get isOpen() {
      return isOpen && !client.stream.destroyed
    },
    // A retained message is old; it would be sent to the peer at each start.
    subscribe: async (filter) =>
      void (await client.subscribeAsync(filter, { qos: dial.qosOf(filter), rh: 2 })),
  }
}
