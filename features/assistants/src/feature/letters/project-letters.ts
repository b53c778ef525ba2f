// A letter to everyone in a project is one letter to each of them, in one thread and one chain. So
// each has its own state, passes the loop protection, and is read by agents of any version.

import { createHash, randomBytes } from 'node:crypto'
import { describeError } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import type { Colleague, ProjectLetters, SentLetter } from '../../assistant.ts'
import { AssistantError } from '../../errors.ts'
import type { LetterContent } from '../../letter.ts'
import { colleagueAwayMsMax, projectLettersMax } from '../../limits.ts'
import { isSameProject } from '../../project-key.ts'
import type { Directory } from '../directory/directory.ts'
import { type Destination, findRecipient } from '../directory/recipients.ts'

export interface ProjectLetterParts {
  readonly author: AgentId
  readonly directory: Directory
  readonly nowMs: number
  write(to: Destination, content: LetterContent, id: string): Promise<SentLetter>
}

/** Throws `ASSISTANT_ADDRESS` if the author has no project. */
export async function writeToProject(
  content: LetterContent,
  wantedId: string | undefined,
  { author, directory, nowMs, write }: ProjectLetterParts,
): Promise<ProjectLetters> {
  // The directory lists no strangers, and our own machines first.
  const colleagues = directory.colleagues(nowMs).filter(({ isHuman }) => !isHuman)
  const self = colleagues.find((one) => one.id === author)
  if (self === undefined || self.project === '') {
    const message = 'you have no project; write to one address, as listed by "who"'
    throw new AssistantError('ASSISTANT_ADDRESS', message, { kind: 'usage' })
  }
  const id = wantedId ?? randomBytes(16).toString('hex')
  const letters: SentLetter[] = []
  const missed: ProjectLetters['missed'][number][] = []
  for (const colleague of colleagues.filter((one) => one !== self && sharesProject(one, self))) {
    const { address: to, presence, seenMs } = colleague
    if (presence === 'away' && nowMs - seenMs >= colleagueAwayMsMax)
      missed.push({ to, reason: 'it has been away for more than a day' })
    else if (letters.length >= projectLettersMax)
      missed.push({ to, reason: `one letter goes to at most ${projectLettersMax} assistants` })
    else
      try {
        const destination = findRecipient(directory, to)
        const copy = { thread: id, chain: id, ...content }
        letters.push(await write(destination, copy, copyId(id, destination)))
      } catch (error) {
        // A letter that is too long is so for everyone.
        if (Object(error).code === 'WIRE_PAYLOAD_INVALID') throw error
        missed.push({ to, reason: describeError(error) })
      }
  }
  return { project: self.project, letters, missed }
}

function sharesProject(one: Colleague, other: Colleague): boolean {
  const [a, b] = [one.projectKey ?? one.project, other.projectKey ?? other.project]
  return a !== '' && isSameProject(a, b)
}

/** The same in a call that is repeated, so that each recipient gets one letter. */
function copyId(id: string, { host, id: recipient }: Destination): string {
  return createHash('sha256').update(`${id} ${host} ${recipient}`).digest('hex').slice(0, 32)
}
