// Runs the programs of tpm2-tools, one at a time, without a shell, with limits for time and output,
// and with an environment that contains no secrets of this process.
//
// A TPM has room for three loaded objects. Without a resource manager (/dev/tpmrm0), objects that
// one program leaves behind would stop the next one (error 0x902), so a flush follows each program.

import { execFile } from 'node:child_process'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Mutex } from '@myelin/base'
import { CallLimit } from '../call-limit.ts'
import { KeystoreError, providerClosed } from '../errors.ts'
import { tpmOutputBytesMax, tpmTimeoutMs } from '../limits.ts'

export interface TpmToolsOptions {
  /**
   * How to reach the TPM, in the form of TPM2TOOLS_TCTI. By default the environment and tpm2-tools
   * decide.
   */
  readonly tcti?: string | undefined
}

export class TpmTools {
  readonly #environment: NodeJS.ProcessEnv
  readonly #folder: string
  readonly #limit = new CallLimit()
  readonly #mutex = new Mutex()
  #isClosed = false

  private constructor(folder: string, { tcti }: TpmToolsOptions) {
    this.#folder = folder
    const { PATH, LD_LIBRARY_PATH, TPM2TOOLS_TCTI } = process.env
    this.#environment = { PATH, LD_LIBRARY_PATH, TPM2TOOLS_TCTI: tcti ?? TPM2TOOLS_TCTI }
  }

  /**
   * Creates a folder for the files that the programs exchange. Without this TPM, none of them
   * reveals a secret.
   */
  static async open(options: TpmToolsOptions): Promise<TpmTools> {
    return new TpmTools(await mkdtemp(join(tmpdir(), 'myelin-tpm-')), options)
  }

  /** Runs a task after the previous ones, because a TPM only does one thing at a time. */
  exclusive<Result>(task: () => Promise<Result>): Promise<Result> {
    if (this.#isClosed) return Promise.reject(providerClosed())
    return this.#limit.run(() => this.#mutex.run(task))
  }

  /** Call this only within `exclusive`. Resolves with the standard output. */
  async run(args: readonly string[], input?: Uint8Array): Promise<Uint8Array> {
    try {
      return await this.#execute(args, input)
    } finally {
      // If this fails, the next program will fail too and report the reason.
      await this.#execute(['flushcontext', '-t']).catch(() => {})
    }
  }

  path(name: string): string {
    return join(this.#folder, name)
  }

  async read(name: string): Promise<Uint8Array> {
    return new Uint8Array(await readFile(this.path(name)))
  }

  async write(name: string, content: Uint8Array): Promise<string> {
    await writeFile(this.path(name), content, { mode: 0o600 })
    return this.path(name)
  }

  async close(): Promise<void> {
    this.#isClosed = true
    await this.#mutex.settled()
    await rm(this.#folder, { recursive: true, force: true })
  }

  #execute(args: readonly string[], input?: Uint8Array): Promise<Uint8Array> {
    const { promise, resolve, reject } = Promise.withResolvers<Uint8Array>()
    const options = {
      encoding: 'buffer',
      env: this.#environment,
      timeout: tpmTimeoutMs,
      killSignal: 'SIGKILL',
      maxBuffer: tpmOutputBytesMax,
    } as const
    const child = execFile('tpm2', args, options, (error, stdout, stderr) => {
      if (error === null) resolve(new Uint8Array(stdout))
      else reject(toolError(args[0] ?? '', error, stderr.toString('utf8')))
    })
    // A program that ends before it has read its input reports the reason itself.
    child.stdin?.on('error', () => {})
    child.stdin?.end(input)
    return promise
  }
}

interface Reason {
  readonly pattern: RegExp
  readonly code: 'KEYSTORE_PLACE' | 'KEYSTORE_REFUSED'
  readonly message: string
}

const reasons: readonly Reason[] = [
  {
    pattern: /load tcti|instantiate TCTI/,
    code: 'KEYSTORE_PLACE',
    message: 'cannot reach the TPM; join the group of /dev/tpmrm0 (tss), or set TPM2TOOLS_TCTI',
  },
  {
    // TPM_RC_INTEGRITY
    pattern: /integrity check failed|0x1DF/i,
    code: 'KEYSTORE_REFUSED',
    message: 'the key belongs to another TPM, or this one was cleared since; create a new key',
  },
  {
    // TPM_RC_LOCKOUT
    pattern: /0x921/i,
    code: 'KEYSTORE_PLACE',
    message: 'the TPM is locked after too many failures; wait, or reset its lockout',
  },
]

function toolError(
  command: string,
  error: Error & { readonly code?: unknown; readonly killed?: boolean },
  stderr: string,
): KeystoreError {
  if (error.code === 'ENOENT') {
    const message = 'the program tpm2 is missing; install tpm2-tools (apt-get install tpm2-tools)'
    return new KeystoreError('KEYSTORE_UNAVAILABLE', message, { kind: 'usage' })
  }
  if (error.killed === true) {
    const message = `tpm2 ${command} did not finish within ${tpmTimeoutMs} ms; check whether another program uses the TPM`
    return new KeystoreError('KEYSTORE_PLACE', message, { kind: 'recoverable' })
  }
  const reason = reasons.find(({ pattern }) => pattern.test(stderr))
  if (reason !== undefined)
    return new KeystoreError(reason.code, reason.message, { kind: 'recoverable' })
  const lines = stderr.split('\n').filter((line) => line.startsWith('ERROR: '))
  const said = (lines[0] ?? 'ERROR: no reason').slice('ERROR: '.length, 200)
  const message = `tpm2 ${command} has failed (${said}); see the manual of tpm2-tools`
  return new KeystoreError('KEYSTORE_REFUSED', message, { kind: 'usage' })
}
