// The lines of JSON with which a stream of shares begins, and which transfers and offers go on with
// (docs/reference/shares.md#the-protocol).

import { type Clock, parseBoundedJson, withDeadline } from '@myelin/base'
import { printableReason } from '@myelin/command'
import type { Fabric } from '@myelin/fabric'
import type { AgentId } from '@myelin/identity'
import type { Check, Schema } from '@myelin/wire'
import { forPeer, isShareErrorCode, ShareError } from './errors.ts'
import { lineBytesMax, openingMs } from './limits.ts'
import { broken, type Link } from './link.ts'
import { type ShareKind, streamType } from './names.ts'
import { StreamLink } from './stream-link.ts'

export interface Opening {
  readonly kind: ShareKind | 'offers'
  readonly name?: string
}

/** By the failure numbers of sessions. */
const streamRefusals: Readonly<Record<number, string>> = {
  2: 'the peer has no shares in its version of Myelin',
  3: `your role at the peer may not send "${streamType}"`,
}

/** Resolves when the peer has accepted. */
export async function openShare(
  { fabric, clock }: { readonly fabric: Fabric; readonly clock: Clock },
  { peer, ...opening }: Opening & { readonly peer: AgentId },
  signal: AbortSignal,
): Promise<Link> {
  const stream = await fabric.stream(peer, streamType, { signal }).catch(async (error: unknown) => {
    // The calls during an outage must not make the first ones after it fail.
    if (Object(error).code !== 'FABRIC_CIRCUIT_OPEN') throw error
    await fabric.connect(peer, { signal })
    return await fabric.stream(peer, streamType, { signal })
  })
  const link = new StreamLink(stream)
  try {
    await writeLine(link, opening)
    const limit = { clock, signal, timeoutMs: openingMs, what: 'opening the share' }
    await withDeadline(readLine(link, {}), limit)
    return link
  } catch (error) {
    link.abort()
    const refusal = streamRefusals[Object(error).remoteCode]
    throw refusal === undefined ? error : new ShareError('SHARE_REFUSED', refusal)
  }
}

export function writeLine(link: Link, value: object): Promise<void> {
  return link.write(`${JSON.stringify(value)}\n`)
}

/** Returns the fields of the schema alone. Throws the error that the peer has sent instead. */
export async function readLine<Line>(link: Link, schema: Schema<Line>): Promise<Line> {
  const line = (await link.reader.line(lineBytesMax))?.toString()
  if (!line?.endsWith('\n')) throw broken()
  const parsed = parseBoundedJson(line)
  if (!parsed.ok) throw new ShareError('SHARE_PROTOCOL', 'a line must be JSON')
  const value = Object(parsed.value)
  if (value.error !== undefined) {
    const { code, message } = Object(value.error)
    const text = typeof message === 'string' ? printableReason(message) : 'the peer gave no reason'
    throw new ShareError(isShareErrorCode(code) ? code : 'SHARE_FAILED', text)
  }
  const fields = Object.entries<Check<unknown>>(schema).map(([name, check]) => {
    const field = value[name]
    if ((field === undefined && check.isOptional) || check.accepts(field)) return [name, field]
    throw new ShareError('SHARE_PROTOCOL', `${name} must be ${check.expects}`)
  })
  return Object.fromEntries(fields)
}

/** Tells the peer why, and closes. */
export function refuse(link: Link, error: unknown): void {
  const { code, message } = forPeer(error)
  writeLine(link, { error: { code, message } }).catch(() => {})
  link.close()
}
