// The errors of this package. docs/reference/errors.md lists all codes and what to do about each. A
// message never shows the user name or password of a URL.

import { MyelinError } from '@myelin/base'
import { importOptional } from '@myelin/base/optional'
import { type Clients, importClient } from './optional-packages.ts'

/** The codes of `EngineError`. */
export type EngineErrorCode =
  /** The client library of the engine is not installed. */
  | 'ENGINE_PACKAGE'
  /**
   * There is no engine for this address, the address is malformed, or the server cannot be used as
   * an engine.
   */
  | 'ENGINE_OPTION'
  /** The server does not answer, or it refuses the connection. */
  | 'ENGINE_UNREACHABLE'
  /** The server does not accept the login or certificate, or lacks a permission for it. */
  | 'ENGINE_REFUSED'
  /** The server would confirm mail before the mail is on its disk. */
  | 'ENGINE_NOT_DURABLE'
  /** The engine takes no more mail for the recipient, or no mail of this size. */
  | 'ENGINE_FULL'

/** An error of an engine. Its `code` is one of `EngineErrorCode`. */
export class EngineError extends MyelinError<EngineErrorCode> {}

/**
 * Loads the client library of an engine. Throws `ENGINE_PACKAGE` with the command that installs it.
 */
export async function loadClient<Part extends keyof Clients>(part: Part): Promise<Clients[Part]> {
  return await importOptional(
    part,
    importClient[part],
    (...details) => new EngineError('ENGINE_PACKAGE', ...details),
  )
}
