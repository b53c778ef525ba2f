// A worker as a service manager sees it: a process that leads a group, and its descendants.

import { type ChildProcess, execFileSync, spawn } from 'node:child_process'

export interface Place {
  readonly cwd: string
  readonly env: NodeJS.ProcessEnv
}

export class WorkerProcess implements AsyncDisposable {
  /** Resolves with the exit code, or with the signal that has ended it. */
  readonly exit: Promise<unknown>
  /** What it has written to both streams. */
  output = ''
  readonly #child: ChildProcess

  constructor([program = '', ...words]: readonly string[], place: Place) {
    const child = spawn(program, words, { ...place, detached: true, stdio: 'pipe' })
    this.#child = child
    for (const stream of [child.stdout, child.stderr])
      stream.setEncoding('utf8').on('data', (text: string) => (this.output += text))
    this.exit = new Promise((resolve) =>
      child.on('exit', (code, signal) => resolve(code ?? signal)),
    )
    process.once('exit', this.#kill)
    child.on('exit', () => process.off('exit', this.#kill))
  }

  get isRunning(): boolean {
    return (this.#child.exitCode ?? this.#child.signalCode) === null
  }

  /** `service` also reaches descendants in other groups, as systemd does. */
  signal(signal: NodeJS.Signals, reach: 'process' | 'group' | 'service' = 'process'): void {
    const { pid } = this.#child
    if (pid === undefined || !this.isRunning) return
    for (const target of reach === 'service' ? familyOf(pid) : [reach === 'group' ? -pid : pid])
      try {
        process.kill(target, signal)
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error
      }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#kill()
    await this.exit
    for (const stream of this.#child.stdio) stream?.destroy()
  }

  readonly #kill = (): void => this.signal('SIGKILL', 'service')
}

function familyOf(root: number): readonly number[] {
  const table = execFileSync('ps', ['-A', '-o', 'pid=,ppid='], { encoding: 'utf8' })
  const rows = [...table.matchAll(/(\d+) +(\d+)/g)]
  const family = [root]
  for (const member of family)
    for (const [, pid, parent] of rows) if (Number(parent) === member) family.push(Number(pid))
  return family
}
