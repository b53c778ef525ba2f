// What becomes of a letter after it was sent: a person allows it, another machine refuses it, or it
// expires. No letter tells its author of that, so the agent is asked.

import { TaskState } from '@a2a-js/sdk'
import type { Assistant, SentLetter } from '@myelin/assistants'
import { LetterMarks } from './letter-marks.ts'
import { lettersAskedMax } from './limits.ts'
import { textPart } from './part-text.ts'
import type { TaskBook } from './tasks/task-book.ts'
import type { TaskHandle } from './turn.ts'

/** Moves on the tasks of a client whose letters have not been read yet. */
export async function followLetters(
  book: TaskBook,
  caller: string,
  desk: (caller: string) => Promise<Assistant>,
): Promise<void> {
  const marks = new LetterMarks(book)
  const underway = marks.underway(caller)
  const ids = [...underway.keys()]
  while (ids.length > 0) {
    const assistant = await desk(caller)
    const asked = ids.splice(0, lettersAskedMax)
    const { sent } = await assistant.status({ sent: asked })
    if (!book.database.isOpen) return
    for (const letter of sent) {
      const task = marks.waitingFor(letter.id, underway.get(letter.id))
      if (task === undefined) continue
      takeFate(task, letter)
      if (letter.state === 'shown' || letter.state === 'acted') marks.arrived(task)
    }
  }
}

function takeFate(task: TaskHandle, { state, note }: SentLetter): void {
  if (state === 'refused')
    task.state(TaskState.TASK_STATE_REJECTED, note === undefined ? [] : [textPart(note)])
  else if (state !== 'held' && task.task?.status?.state === TaskState.TASK_STATE_AUTH_REQUIRED)
    task.state(TaskState.TASK_STATE_WORKING)
}
