// A workflow that uses only what the first build of 0.3.0 has, so that workers of both versions can run it.

import type { RunningJob } from '@myelin/node'

/** `ran` gets the name of each step that runs. The first call of the model fails where `isBusy`. */
export function review(ran: string[], isBusy: boolean): (job: RunningJob) => Promise<unknown> {
  return async ({ step, receive, child, submitter }) => {
    const draft = await step('draft', () => {
      if (ran.push('draft') === 1 && isBusy) throw new Error('overloaded')
      return 'a draft'
    })
    const failed = await step('check', () => Promise.reject(new Error('no'))).catch(
      ({ code }) => code,
    )
    const length = await child('length', 'length', draft, { attempts: 5 })
    const answers = []
    for (const name of ['first', 'second']) {
      answers.push((await receive(name, { from: [submitter] }))?.value)
      await step(`after ${name}`, () => ran.push(name))
    }
    return [draft, failed, length, ...answers]
  }
}
