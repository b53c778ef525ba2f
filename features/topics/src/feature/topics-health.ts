// What the health report says about retained topics.

import type { Clock } from '@myelin/base'
import type { HealthLine } from '@myelin/feature'
import { adviceOn } from '@myelin/storage'
import type { Broker } from '../brokers/broker.ts'
import { gapWarningMs } from '../limits.ts'
import { ReaderRows } from '../reader-rows.ts'
import type { TopicStore } from './topic-store.ts'

interface Parts {
  readonly store: TopicStore
  readonly retained: number
  readonly broker:
    | (Pick<Broker, 'title' | 'warnings'> & { trouble: string | undefined })
    | undefined
  readonly clock: Clock
}

export function topicsHealth({ store, retained, broker, clock }: Parts): readonly HealthLine[] {
  if (store.failure !== undefined) {
    const hint = adviceOn(store.failure) ?? 'read the log of the agent'
    return [{ check: 'store', state: 'fault', says: store.failure.message, mend: hint }]
  }
  if (!store.exists) return []
  const readers = ReaderRows.list(store.database)
  const lines: HealthLine[] = []
  const warn = (check: string, says: string, hint: string) =>
    lines.push({ check, state: 'warning', says, mend: hint })
  const named = ({ name, topic }: { name: string; topic: string }) =>
    `the reader "${name}" of ${topic}`
  if (broker?.trouble !== undefined)
    lines.push({
      check: 'broker',
      state: 'fault',
      says: broker.trouble,
      mend: `check ${broker.title}`,
    })
  for (const one of broker?.warnings ?? []) warn('broker', one.says, one.mend)
  for (const { name, trouble, lastGap } of store.consumers) {
    if (trouble !== undefined)
      warn('source', `${named(name)} is waiting: ${trouble}`, 'check its publisher or broker')
    if (lastGap !== undefined && clock.monotonicMs() - lastGap.atMs < gapWarningMs)
      warn(
        'gap',
        `${named(name)} has missed ${lastGap.count ?? 'some'} publications (${lastGap.reason})`,
        lastGap.reason === 'dropped' ? 'raise the limits of the topic' : 'check its publishers',
      )
  }
  for (const reader of readers.filter(({ deadLetters }) => deadLetters > 0)) {
    const { deadLettersDropped } = reader.state
    const dropped = deadLettersDropped ? `; the limit has deleted ${deadLettersDropped} more` : ''
    warn(
      'dead-letters',
      `${named(reader)} has ${reader.deadLetters} dead letters${dropped}`,
      'read them with the option deadLetters of topics.inbox',
    )
  }
  const says = `retained topics: ${retained}, readers: ${readers.length}`
  return lines.length > 0 ? lines : [{ check: 'store', state: 'ok', says }]
}
