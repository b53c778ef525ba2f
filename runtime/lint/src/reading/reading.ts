// What one run has read so far.

import type { AnyFeature } from '@myelin/feature'
import type { Configuration } from '@myelin/node'
import type { DeclaredSettings } from '@myelin/node/inspection'
import type { SkippedFile } from '../model/results.ts'
import type { ReadingFault } from '../model/rule.ts'
import type { Subject } from '../model/subject.ts'
import type { Unread } from './documents.ts'

export interface Reading {
  readonly features: readonly AnyFeature[] | undefined
  readonly declared: DeclaredSettings<Configuration>
  readonly subjects: Subject[]
  readonly faults: ReadingFault[]
  readonly skipped: SkippedFile[]
  /** The text of each file that is judged, for the waivers in its comments. */
  readonly texts: Map<string, string>
}

export function addUnread(reading: Reading, { problem, place }: Omit<Unread, 'ok'>): void {
  reading.faults.push({ rule: 'unreadable', subject: place.file ?? '', message: problem, place })
}

/** The agent's own commands say more about a fault, and may quote the file for that. */
export const detailsMend = 'For details, which may quote the file, run: myelin config check FILE'
