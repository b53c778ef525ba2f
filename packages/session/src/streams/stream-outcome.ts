// How the directions of a stream have ended, and which error that is for its reader and its writer.

import { SessionError } from '../errors.ts'

export class StreamOutcome {
  /** The error with which the session has ended. */
  failure: SessionError | undefined
  /** The code with which the peer has cancelled its direction. */
  resetCode: number | undefined
  /** The code with which the peer has stopped reading. */
  stopCode: number | undefined
  /** Whether bytes were still queued at that time. */
  hasLostBytes = false
  /** Says what a code means to the layer above. */
  explain: ((code: number) => string | undefined) | undefined

  /** A reader that has all that it needs stops with code 0, which alone is no error. */
  get error(): SessionError | undefined {
    const isRefused = this.hasLostBytes || Boolean(this.stopCode)
    return this.failure ?? this.resetError ?? (isRefused ? this.stopError : undefined)
  }

  get resetError(): SessionError | undefined {
    if (this.resetCode === undefined) return undefined
    return this.#errorOf('SESSION_STREAM_RESET', 'reset', this.resetCode, '')
  }

  /** A handler that throws inside its loop stops with code 0, and its reset has the reason. */
  get stopError(): SessionError {
    const code = this.stopCode || this.resetCode || 0
    return this.#errorOf('SESSION_STREAM_STATE', 'has cancelled', code, ', and reads no more')
  }

  /** Why nothing more can be written. */
  writeError(isFinishCalled: boolean): SessionError {
    const isByPeer = this.stopCode !== undefined && !isFinishCalled
    return this.failure ?? (isByPeer ? this.stopError : endedHere('finished'))
  }

  #errorOf(code: SessionError['code'], did: string, remoteCode: number, so: string): SessionError {
    const reason = this.explain?.(remoteCode)
    const message = `the peer ${did} the stream with code ${remoteCode}${reason ? ` (${reason})` : ''}${so}`
    return Object.assign(new SessionError(code, message, { kind: 'recoverable' }), { remoteCode })
  }
}

/** The error for a use of a direction that this side has ended. */
export function endedHere(how: 'finished' | 'cancelled'): SessionError {
  const message = `the stream is ${how}; open another to send more`
  return new SessionError('SESSION_STREAM_STATE', message, { kind: 'usage' })
}
