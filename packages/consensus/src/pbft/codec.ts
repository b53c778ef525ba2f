// The bytes of messages and records. Kinds are numbers that never change; fields.ts describes the parts.

import { ByteReader, err, hexDecode, hexEncode, ok, type Result } from '@myelin/base'
import { snapshotBytesMax } from '../limits.ts'
import {
  bytesOf,
  readBatch,
  readCertificate,
  readChange,
  readDigest,
  readNewView,
  readRequest,
  readSignature,
  readSuccession,
  readVote,
  refuse,
  writeBatch,
  writeCertificate,
  writeChange,
  writeDigest,
  writeNewView,
  writeRequest,
  writeSuccession,
  writeVote,
} from './fields.ts'
import type { PbftMessage, PbftRecord } from './messages.ts'

export type PbftCodecFault = 'pbft_malformed' | 'pbft_kind_unknown'

const messageKinds = [
  'request',
  'propose',
  'prepare',
  'commit',
  'checkpoint',
  'view-change',
  'new-view',
  'evidence',
  'status',
  'executed',
  'stable',
  'ask-batch',
  'batch',
  'ask-state',
  'state',
  'succession',
  'suspect',
] as const satisfies PbftMessage['kind'][]

const recordKinds = [
  'view',
  'new-view',
  'batch',
  'vote',
  'prepared',
  'state',
  'stable',
  'numbers',
  'succession',
] as const satisfies PbftRecord['kind'][]

export function encodePbftMessage(message: PbftMessage): Uint8Array {
  return bytesOf((writer) => {
    writer.u8(messageKinds.indexOf(message.kind))
    switch (message.kind) {
      case 'request':
        return writeRequest(writer, message.request)
      case 'propose':
        writer.u53(message.view).u53(message.sequence).bytes16(message.signature)
        return writeBatch(writer, message.batch)
      case 'prepare':
        writeVote(writer, message.vote).u8(message.proposal === undefined ? 0 : 1)
        return message.proposal && writeVote(writer, message.proposal)
      case 'commit':
        writer.u53(message.view).u53(message.sequence)
        return writeDigest(writer, message.digest)
      case 'checkpoint':
        return writeVote(writer, message.vote)
      case 'view-change':
        return writeChange(writer, message.change)
      case 'new-view':
        return writeNewView(writer, message.newView)
      case 'evidence':
        return writeVote(writeVote(writer, message.evidence.first), message.evidence.second)
      case 'status':
        writer.u53(message.view).u8(message.isActive ? 1 : 0)
        return writer.u53(message.stable).u53(message.executed)
      case 'executed':
      case 'batch':
        return writeBatch(writer.u53(message.sequence), message.batch)
      case 'stable':
        return writeCertificate(writer, message.certificate)
      case 'ask-batch':
        return writeDigest(writer.u53(message.sequence), message.digest)
      case 'ask-state':
        return writer.u53(message.sequence)
      case 'state':
        return writer.u53(message.sequence).bytes32(message.state)
      case 'succession':
        return writeSuccession(writer, message.succession)
      case 'suspect':
        return writer.u53(message.view)
    }
  })
}

export function decodePbftMessage(bytes: Uint8Array): Result<PbftMessage, PbftCodecFault> {
  const reader = new ByteReader(bytes)
  const kind = messageKinds[reader.u8()]
  if (kind === undefined) return err('pbft_kind_unknown')
  const message = readMessage(reader, kind)
  return reader.isComplete ? ok(message) : err('pbft_malformed')
}

function readMessage(reader: ByteReader, kind: PbftMessage['kind']): PbftMessage {
  switch (kind) {
    case 'request':
      return { kind, request: readRequest(reader) }
    case 'propose': {
      const [view, sequence, signature] = [reader.u53(), reader.u53(), readSignature(reader)]
      return { kind, view, sequence, signature, batch: readBatch(reader) }
    }
    case 'prepare': {
      const vote = readVote(reader)
      return { kind, vote, proposal: reader.u8() === 1 ? readVote(reader) : undefined }
    }
    case 'commit':
      return { kind, view: reader.u53(), sequence: reader.u53(), digest: readDigest(reader) }
    case 'checkpoint':
      return { kind, vote: readVote(reader) }
    case 'view-change':
      return { kind, change: readChange(reader) }
    case 'new-view':
      return { kind, newView: readNewView(reader) }
    case 'evidence':
      return { kind, evidence: { first: readVote(reader), second: readVote(reader) } }
    case 'status': {
      const [view, isActive] = [reader.u53(), reader.u8() === 1]
      return { kind, view, isActive, stable: reader.u53(), executed: reader.u53() }
    }
    case 'executed':
    case 'batch':
      return { kind, sequence: reader.u53(), batch: readBatch(reader) }
    case 'stable':
      return { kind, certificate: readCertificate(reader) }
    case 'ask-batch':
      return { kind, sequence: reader.u53(), digest: readDigest(reader) }
    case 'ask-state':
      return { kind, sequence: reader.u53() }
    case 'state':
      return { kind, sequence: reader.u53(), state: readState(reader) }
    case 'succession':
      return { kind, succession: readSuccession(reader) }
    case 'suspect':
      return { kind, view: reader.u53() }
  }
}

type Decided = Extract<PbftRecord, { readonly kind: 'decided' }>

/** Earlier versions refuse a new kind of record. They ignore a batch at 0, a sequence number that is never used. */
function asBatch({ sequence, digest }: Decided): PbftRecord {
  const command = hexDecode(digest) ?? new Uint8Array(0)
  const request = { client: '', number: sequence, command, signature: new Uint8Array(0) }
  return { kind: 'batch', sequence: 0, batch: [request] }
}

function readBatchRecord(reader: ByteReader): PbftRecord {
  const [sequence, batch] = [reader.u53(), readBatch(reader)]
  const [first] = batch
  if (sequence > 0 || first === undefined) return { kind: 'batch', sequence, batch }
  return { kind: 'decided', sequence: first.number, digest: hexEncode(first.command) }
}

export function encodePbftRecord(record: PbftRecord): Uint8Array {
  if (record.kind === 'decided') return encodePbftRecord(asBatch(record))
  return bytesOf((writer) => {
    writer.u8(recordKinds.indexOf(record.kind))
    switch (record.kind) {
      case 'view':
        return writer.u53(record.view)
      case 'new-view':
        return writeNewView(writer, record.newView)
      case 'batch':
        return writeBatch(writer.u53(record.sequence), record.batch)
      case 'vote':
        return writeVote(writer, record.vote)
      case 'prepared':
      case 'stable':
        return writeCertificate(writer, record.certificate)
      case 'state':
        return writeVote(writer, record.vote).bytes32(record.state)
      case 'numbers':
        return writer.u53(record.upTo)
      case 'succession':
        return writeSuccession(writer, record.succession)
    }
  })
}

export function decodePbftRecord(bytes: Uint8Array): Result<PbftRecord, PbftCodecFault> {
  const reader = new ByteReader(bytes)
  const kind = recordKinds[reader.u8()]
  if (kind === undefined) return err('pbft_kind_unknown')
  const record = readRecord(reader, kind)
  return reader.isComplete ? ok(record) : err('pbft_malformed')
}

function readRecord(reader: ByteReader, kind: (typeof recordKinds)[number]): PbftRecord {
  switch (kind) {
    case 'view':
      return { kind, view: reader.u53() }
    case 'new-view':
      return { kind, newView: readNewView(reader) }
    case 'batch':
      return readBatchRecord(reader)
    case 'vote':
      return { kind, vote: readVote(reader) }
    case 'prepared':
    case 'stable':
      return { kind, certificate: readCertificate(reader) }
    case 'state':
      return { kind, vote: readVote(reader), state: readState(reader) }
    case 'numbers':
      return { kind, upTo: reader.u53() }
    case 'succession':
      return { kind, succession: readSuccession(reader) }
  }
}

function readState(reader: ByteReader): Uint8Array {
  const state = reader.bytes32(snapshotBytesMax).slice()
  if (state.length === 0) refuse(reader)
  return state
}
