// The traces of RFC 8448, and the messages and extensions with which Botan tests its parsers. A `.vec` file has
// sections, and in them blocks of `Key = value`; a block with an exception must be refused.

import { existsSync, globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { concatBytes, hexEncode, latin1Decode } from '@myelin/base'
import {
  checkClientHello,
  checkHelloExtension,
  decodeClientHello,
  decodeProtocols,
  decodeServerHello,
  type HelloExtension,
  readServerShare,
} from '@myelin/htx/tls'
import { all, failed, hex, judge, readJson, skipped, type Verdict } from '../crypto-vectors.ts'
import type { Suite } from '../suite.ts'
import { checkTrace, type Trace } from './traces.ts'

type Fields = Readonly<Record<string, string | undefined>>
/** Returns the fields of the block that it has found in the bytes, or undefined if it refuses them. */
type Reader = (bytes: Uint8Array) => Fields | undefined

const tracesFile = 'transcripts.json'
const [protocols, cookie, keyShare] = [16, 44, 51]

const readers: Readonly<Record<string, Reader>> = {
  client_hello: (body) => {
    const header = Uint8Array.of(1, body.length >> 16, body.length >> 8, body.length)
    const hello = decodeClientHello(concatBytes(header, body))
    if (!hello.ok || checkClientHello(hello.value) !== undefined) return undefined
    return { Ciphersuite: numbersText(hello.value.suites) }
  },
  server_hello: (body) => {
    const hello = decodeServerHello(body)
    return hello && { Ciphersuite: numbersText([hello.suite]) }
  },
  alpn: (body) =>
    offered(protocols)(body) && {
      Expected_Content: decodeProtocols(body)?.map(latin1Decode).join(','),
    },
  cookie: (body) => {
    const read = readServerShare(new Map([[cookie, body]]), true)
    return read.ok ? { Expected_Content: hexEncode(read.value.cookie) } : undefined
  },
  key_share_HRR: (body) => serverShare(body, true),
  key_share_SH: (body) => serverShare(body, false),
  key_share_CH: offered(keyShare),
  server_name: offered(0),
  supported_groups: offered(10),
  signature_algorithms: offered(13),
  client_certificate_type: offered(19),
  server_certificate_type: offered(20),
  record_size_limit: offered(28),
  supported_version: offered(43),
  supported_versions: offered(43),
  psk_key_exchange_modes: offered(45),
  certificate_authorities: offered(47),
  signature_algorithms_cert: offered(50),
}

export const tls13Rfc8448: Suite = {
  name: 'tls13-rfc8448',
  describes:
    'TLS 1.3 as a client: keys, proofs and records of whole handshakes, and single messages',
  *run(directory) {
    const path = join(directory, tracesFile)
    const traces = existsSync(path) ? readJson<readonly Trace[]>(path) : []
    for (const trace of traces)
      yield judge(tracesFile, trace.section ?? '', () => checkTrace(trace, traces))
    for (const file of globSync('**/*.vec', { cwd: directory }).sort()) {
      const blocks = parseBlocks(readFileSync(join(directory, file), 'utf8'))
      for (const [index, block] of blocks.entries())
        yield judge(file, `${index + 1}`, () => checkBlock(block))
    }
  },
}

/** Each block has the field `section` too. */
function parseBlocks(text: string): Fields[] {
  let section = ''
  return text.split(/\n\s*\n/).flatMap((block) => {
    section = /^\[(.+)\]/m.exec(block)?.[1] ?? section
    const fields = [...block.matchAll(/^(\w+) *=(.*)$/gm)].map(([, key, value = '']) => [
      key,
      value.trim(),
    ])
    return fields.length === 0 ? [] : [{ ...Object.fromEntries(fields), section }]
  })
}

function checkBlock(block: Fields): Verdict {
  const { section = '', Buffer: bytes = '', Exception: fault = '' } = block
  if (block.Rng_Data !== undefined)
    return skipped(
      'keys are offered as in the template of a browser, not by a list of groups, see spec/tls-rules.md',
    )
  const read = readers[section]
  if (read === undefined) return failed(`the section ${section} has no reader`)
  const found = read(hex(bytes.toLowerCase()))
  if (fault !== '') return found === undefined || failed(`accepted despite: ${fault}`)
  if (found === undefined) return failed('refused')
  const plain = (text = '') => text.replaceAll(' ', '').toLowerCase()
  return all(
    ...Object.entries(found).map(
      ([key, value]) =>
        !block[key] || plain(value) === plain(block[key]) || failed(`${key} is read as ${value}`),
    ),
  )
}

function offered(type: HelloExtension['type']): Reader {
  return (body) => (checkHelloExtension({ type, body }) === undefined ? {} : undefined)
}

function serverShare(body: Uint8Array, isRetry: boolean): Fields | undefined {
  const read = readServerShare(new Map([[keyShare, body]]), isRetry)
  if (!read.ok) return undefined
  const { group = 0, share } = read.value
  const numbers = isRetry ? [group] : [group, share.length]
  return { Expected_Content: numbersText(numbers) + hexEncode(share) }
}

function numbersText(numbers: readonly number[]): string {
  return numbers.map((number) => number.toString(16).padStart(4, '0')).join('')
}
