// A daemon keeps running while a new release is installed over it. One before 0.4.0 would ignore or
// misread a part of what commands ask, so they refuse it.

import { shellWord, withDeadline } from '@myelin/base'
import { systemClock as clock } from '@myelin/base/system'
import { CliError } from '@myelin/command'
import type { Control } from '@myelin/node'

/** Asks the daemon for its release before the first call. */
export function refusingOutdated(control: Control, home: string): Control {
  let checking: Promise<void> | undefined
  const check = async (): Promise<void> => {
    const { version = '0.1.0' } = await control.call('status', {})
    if (!/^0\.[0-3]\./.test(version)) return
    const problem = `the agent in ${home} still runs Myelin ${version}`
    const hint = `stop it with "myelin down --home ${shellWord(home)}", and start it again`
    throw new CliError('CLI_RUNNING', `${problem}; to upgrade it, ${hint}`)
  }
  const checked = (signal: AbortSignal | undefined): Promise<void> => {
    checking ??= check()
    return withDeadline(checking, { clock, signal, what: 'the agent' })
  }
  return {
    get isOpen() {
      return control.isOpen
    },
    call: (method, params, options) =>
      checked(options?.signal).then(() => control.call(method, params, options)),
    follow: (method, params, options) =>
      checked(options?.signal).then(() => control.follow(method, params, options)),
    [Symbol.asyncDispose]: () => control[Symbol.asyncDispose](),
  }
}
