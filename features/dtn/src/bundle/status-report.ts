// Status reports (RFC 9171 §6.1.1): administrative records about what has happened to a bundle, and
// why.

import { ByteWriter, err, ok, type Result } from '@myelin/base'
import {
  CborReader,
  majorTypes,
  type Uint,
  writeArray,
  writeHead,
  writeUint,
} from '@myelin/wire/cbor'
import { type Endpoint, readEndpoint, writeEndpoint } from './endpoint.ts'
import type { CreationTimestamp } from './primary-block.ts'

/** The reasons of §9.5 and of RFC 9172 §11.2, by their numbers. */
export const reportReasons = [
  'no_information',
  'lifetime_expired',
  'forwarded_one_way',
  'transmission_cancelled',
  'storage_depleted',
  'destination_unavailable',
  'no_route',
  'no_timely_contact',
  'block_unintelligible',
  'hop_limit_exceeded',
  'traffic_pared',
  'block_unsupported',
  'security_missing',
  'security_unknown',
  'security_unexpected',
  'security_failed',
  'security_conflict',
] as const
/** One of `reportReasons`. */
export type ReportReason = (typeof reportReasons)[number]

/** In the order of the report. */
export const reportEvents = ['received', 'forwarded', 'delivered', 'deleted'] as const
/** One of `reportEvents`. */
export type ReportEvent = (typeof reportEvents)[number]

/** A decoded status report. */
export interface StatusReport {
  /**
   * The events that have happened, with their DTN time in ms, or undefined if the time was not
   * requested.
   */
  readonly events: Partial<Record<ReportEvent, Uint | undefined>>
  readonly reason: ReportReason
  readonly source: Endpoint
  readonly created: CreationTimestamp
  /** For a fragment: where its payload begins, and its length. */
  readonly fragment?: { readonly offset: number; readonly bytes: number } | undefined
}

/** Why a report could not be decoded. */
export type ReportFault = 'report_form' | 'report_kind'

const statusRecord = 1
const falseByte = 20
const trueByte = 21

/** Encodes a report. */
export function encodeStatusReport(report: StatusReport): Uint8Array {
  const writer = new ByteWriter(128)
  writeArray(writer, 2)
  writeUint(writer, statusRecord)
  writeArray(writer, report.fragment === undefined ? 4 : 6)
  writeArray(writer, reportEvents.length)
  for (const event of reportEvents) {
    const atMs = report.events[event]
    writeArray(writer, atMs === undefined ? 1 : 2)
    writeHead(writer, majorTypes.simple, event in report.events ? trueByte : falseByte)
    if (atMs !== undefined) writeUint(writer, atMs)
  }
  writeUint(writer, reportReasons.indexOf(report.reason))
  writeEndpoint(writer, report.source)
  writeArray(writer, 2)
  writeUint(writer, report.created.timeMs)
  writeUint(writer, report.created.sequence)
  if (report.fragment !== undefined) {
    writeUint(writer, report.fragment.offset)
    writeUint(writer, report.fragment.bytes)
  }
  return writer.finish()
}

/**
 * Decodes the payload of an administrative bundle. `report_kind` means that it is a record of
 * another kind.
 */
export function decodeStatusReport(payload: Uint8Array): Result<StatusReport, ReportFault> {
  const reader = new CborReader(payload)
  if (reader.array(2) !== 2) return err('report_form')
  if (reader.uint() !== statusRecord) return err('report_kind')
  const items = reader.array(6)
  if (reader.array(reportEvents.length) !== reportEvents.length) return err('report_form')
  const events: Partial<Record<ReportEvent, Uint | undefined>> = {}
  for (const event of reportEvents) {
    const parts = reader.array(2)
    const isAsserted = reader.head() && reader.major === majorTypes.simple && reader.argument === 21
    const atMs = parts === 2 ? reader.uint() : undefined
    if (isAsserted) events[event] = atMs
  }
  const reason = reportReasons[reader.number(0xff)] ?? 'no_information'
  const source = readEndpoint(reader)
  if (source === undefined || reader.array(2) !== 2) return err('report_form')
  const created = { timeMs: reader.uint(), sequence: reader.uint() }
  const fragment = items === 6 ? { offset: reader.number(), bytes: reader.number() } : undefined
  const isWhole = reader.fault === undefined && reader.remaining === 0
  if (!isWhole || (items !== 4 && items !== 6)) return err('report_form')
  return ok({ events, reason, source, created, fragment })
}
