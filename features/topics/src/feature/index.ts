// Retained topics as a feature of an agent.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { type DoorTaken, type Feature, forwardTo } from '@myelin/feature'
import type { MessageReader } from '@myelin/mail'
import type { RunningTopics } from './agent-topics.ts'
import type { RetainedTopics } from './members.ts'
import { databaseFile, readFlag, readType, topicsFolder } from './names.ts'
import type { TopicMethods } from './protocol.ts'
import type { Retaining } from './retaining.ts'
import { settings } from './settings.ts'

export type { RetainedTopics } from './members.ts'

interface Shape {
  readonly attached: { readonly topics: RetainedTopics; retaining(): Promise<Retaining> }
  readonly common: { readonly topics: RetainedTopics }
  readonly methods: TopicMethods
}

export const retainedTopics: Feature<RunningTopics, typeof settings, Shape> = {
  name: 'topics',
  settings,
  messageTypes: [readType],
  stores: [{ path: topicsFolder, writers: 'one', save: 'copy', restore: 'goes on' }],
  restore: async ({ folder, names }) => {
    if (names.includes(`${topicsFolder}/${databaseFile}`))
      await (await import('./restore.ts')).restoreTopics(folder)
    return []
  },
  endWarning: 'Readers lose the retained publications that they have not fetched.',
  attach: async (host, slot) => {
    let started: Promise<Retaining> | undefined
    const retaining = () => {
      started ??= import('./retaining.ts').then(({ Retaining }) => Retaining.start(host, slot))
      return started
    }
    const { path } = host.home
    if (path !== undefined && existsSync(join(path, topicsFolder))) await retaining()
    const topics = forwardTo(slot, ['retain', 'inbox', 'retained', 'forget']) as RetainedTopics
    return { topics, retaining }
  },
  open: async (host, { retaining }) =>
    await (await import('./agent-topics.ts')).RunningTopics.open(
      host,
      await (await retaining()).list(),
    ),
  control: async () => (await import('./control.ts')).topicControl,
  doorOperations: [
    {
      name: 'read',
      op: 23,
      flag: readFlag,
      purpose: 'read retained topics',
      reader: (topic, options, running, program) =>
        running.read(topic, options, program) as Promise<MessageReader<DoorTaken>>,
    },
  ],
  commandGroups: { topic: 'Retained topics, from which readers resume' },
  commands: {
    'topic retain': async () => (await import('./commands/retain.ts')).topicRetain,
    'topic list': async () => (await import('./commands/list.ts')).topicList,
    'topic forget': async () => (await import('./commands/forget.ts')).topicForget,
  },
}
