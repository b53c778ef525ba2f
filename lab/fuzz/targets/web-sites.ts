// What agents behind web sites read: the first message of browsers, the answers of sites, templates,
// requests with tickets, and frames. The folder `sites` has the targets that play whole protocols.

import assert from 'node:assert/strict'
import { brotliCompressSync } from 'node:zlib'
import {
  ByteWriter,
  concatBytes,
  decodeTextFile,
  equalBytes,
  latin1Decode,
  utf8Encode,
} from '@myelin/base'
import { systemRandom } from '@myelin/base/system'
import { FrameBuffer, findTicket, frameLayouts } from '@myelin/htx'
import {
  chromiumTemplates,
  decodeClientHello,
  decodeTemplate,
  encodeClientHello,
  encodeTemplate,
  fillTemplate,
  fingerprintOf,
} from '@myelin/htx/tls'
import type { FuzzTarget } from '@myelin/testkit'
import { Http2Reader, http2Frame } from '../../../features/htx/src/feature/client/http2-frames.ts'
import {
  readClassicRequest,
  textsOf,
} from '../../../features/htx/src/feature/server/classic-request.ts'
import { readEchConfigs } from '../../../features/htx/src/tls/ech/ech-config.ts'
import { expandCertificate } from '../../../features/htx/src/tls/messages/compressed-certificate.ts'
import {
  encodeMessage,
  MessageReader,
} from '../../../features/htx/src/tls/messages/handshake-messages.ts'
import {
  decodeCertificate,
  decodeCertificateRequest,
  decodeCertificateVerify,
  decodeEncryptedExtensions,
  decodeNewTicket,
  decodeServerHello,
} from '../../../features/htx/src/tls/messages/server-messages.ts'
import { boundsWith } from './bounds.ts'
import { acmeClientTarget } from './sites/acme-client.ts'
import { htxPeerTarget } from './sites/htx-peer.ts'
import { htxVisitorTarget } from './sites/htx-visitor.ts'
import { tlsClientTarget } from './sites/tls-client.ts'

const share = (group: number) => new Uint8Array(group === 0x11ec ? 1216 : 32)

const clientHello: FuzzTarget = {
  name: 'client-hello',
  bounds: boundsWith(),
  samples: () =>
    chromiumTemplates.map((template) =>
      encodeClientHello(
        fillTemplate(template, { serverName: 'example.org', random: systemRandom, share }),
      ),
    ),
  decode: (input) => {
    const hello = decodeClientHello(input)
    if (!hello.ok) return undefined
    fingerprintOf(hello.value)
    const encoded = encodeClientHello(hello.value)
    // Records may come before and after the message, and a list without extensions may be missing.
    if (input[0] === 1 && hello.value.extensions.length > 0)
      assert.ok(equalBytes(encoded, input.subarray(0, encoded.length)), 'changed')
    return encoded.length
  },
}

const body = () => new ByteWriter(512)
const certificate = () => body().u8(0).u8(0).u16(12).u8(0).u16(7).put(new Uint8Array(7)).u16(0)

/** By the type of the message. */
const decoders: Readonly<Record<number, (body: Uint8Array) => unknown>> = {
  2: decodeServerHello,
  4: decodeNewTicket,
  8: decodeEncryptedExtensions,
  11: decodeCertificate,
  13: decodeCertificateRequest,
  15: decodeCertificateVerify,
  25: (compressed) => {
    const expanded = expandCertificate(compressed)
    return expanded && decodeCertificate(expanded)
  },
}

const serverMessages: FuzzTarget = {
  name: 'tls-server-messages',
  bounds: boundsWith(),
  samples: () => {
    const hello = body().u16(0x0303).put(new Uint8Array(32)).u8(0).u16(0x1301).u8(0)
    const plain = certificate().finish()
    const compressed = brotliCompressSync(plain)
    const expected = body().u16(2).u8(0).u16(plain.length).u8(0).bytes16(compressed)
    return [
      encodeMessage(2, hello.u16(6).u16(43).u16(2).u16(0x0304).finish()),
      encodeMessage(
        4,
        body().u32(60).u32(7).u8(1).u8(0).bytes16(new Uint8Array(9)).u16(0).finish(),
      ),
      encodeMessage(8, body().u16(4).u16(0).u16(0).finish()),
      encodeMessage(11, plain),
      encodeMessage(13, body().u8(0).u16(8).u16(13).u16(4).u16(2).u16(0x0403).finish()),
      encodeMessage(15, body().u16(0x0403).bytes16(new Uint8Array(70)).finish()),
      encodeMessage(25, expected.finish()),
    ]
  },
  decode: (input) => {
    const reader = new MessageReader()
    reader.push(input)
    const message = reader.next()
    if (!message.ok || message.value === undefined) return undefined
    const { type, body: content } = message.value
    return decoders[type]?.(content) === undefined ? undefined : content.length
  },
}

const echConfigs: FuzzTarget = {
  name: 'ech-configs',
  bounds: boundsWith({ inputBytesMax: 1024 }),
  samples: () => {
    const content = body().u8(7).u16(0x20).bytes16(new Uint8Array(32).fill(9)).u16(4).u16(1).u16(1)
    content.u8(64).u8(7).put(utf8Encode('example')).u16(0)
    const config = body().u16(0xfe0d).bytes16(content.view()).finish()
    return [body().bytes16(config).finish()]
  },
  decode: (input) => readEchConfigs(input)?.encoded.length,
}

const templates: FuzzTarget = {
  name: 'hello-template',
  bounds: boundsWith({ inputBytesMax: 8192, outputBytesMax: 16_384 }),
  samples: () => chromiumTemplates.slice(0, 2).map((one) => utf8Encode(encodeTemplate(one))),
  cost: 4,
  decode: (input) => {
    const template = decodeTemplate(decodeTextFile(input) ?? '')
    if (!template.ok) return undefined
    // What is accepted can be filled.
    const parts = { serverName: 'example.org', random: systemRandom, share }
    return encodeClientHello(fillTemplate(template.value, parts)).length
  },
}

const http2Frames: FuzzTarget = {
  name: 'http2-frames',
  bounds: boundsWith({ inputBytesMax: 1024 }),
  samples: () => [
    concatBytes(
      ...[0, 4, 8].map((type) => http2Frame({ type, flags: 0, stream: 1 }, new Uint8Array(type))),
    ),
  ],
  decode: (input) => {
    const payloadOf = (pieces: readonly Uint8Array[]) => {
      const payloads: Uint8Array[] = []
      const reader = new Http2Reader((_, payload) => void payloads.push(payload))
      return pieces.every((piece) => reader.push(piece)) ? concatBytes(...payloads) : undefined
    }
    const whole = payloadOf([input])
    assert.deepEqual(
      payloadOf(Array.from(input, (byte) => Uint8Array.of(byte))),
      whole,
      'cuts change it',
    )
    return whole?.length
  },
}

const htxFrames: FuzzTarget = {
  name: 'htx-frames',
  bounds: boundsWith({ inputBytesMax: 1024 }),
  samples: () =>
    Object.values(frameLayouts).map((layout) =>
      concatBytes(
        layout.encode({ type: 0, stream: 301, contentBytes: 5 }) as Uint8Array,
        new Uint8Array(21),
      ),
    ),
  decode: (input) => {
    const lengths = Object.values(frameLayouts).flatMap((layout) => {
      const buffer = new FrameBuffer({ layout })
      buffer.push(input)
      const next = buffer.next()
      return next?.ok ? [next.value.sealed.length] : []
    })
    return lengths[0]
  },
}

const ticketRequests: FuzzTarget = {
  name: 'htx-request',
  bounds: boundsWith({ inputBytesMax: 8192, outputBytesMax: 8192 }),
  samples: () => [utf8Encode(`POST /?a=1 HTTP/1.1\r\nCookie: b=2\r\n\r\nbn1=${'A'.repeat(172)}`)],
  decode: (input) => {
    const request = readClassicRequest(latin1Decode(input))
    return request && findTicket(textsOf(request.url, request.headers.cookie, request.body))?.length
  },
}

export const webSiteTargets: readonly FuzzTarget[] = [
  clientHello,
  serverMessages,
  echConfigs,
  templates,
  http2Frames,
  htxFrames,
  ticketRequests,
  tlsClientTarget,
  acmeClientTarget,
  htxPeerTarget,
  htxVisitorTarget,
]
