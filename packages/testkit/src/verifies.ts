// Links tests to requirements. The check reads the source text of the tests, so the arguments must
// be literals.

import { channel } from 'node:diagnostics_channel'
import { BaseError } from '@myelin/base'

/**
 * States which rows of requirements.ts a test proves, such as `verifies('R131', 'R132')`. The rows
 * count as proved when the test has passed. At the top of a file or suite, all of its tests have to
 * pass, and none may be skipped.
 */
export function verifies(...rows: readonly `R${number}`[]): void {
  for (const row of rows) {
    if (!/^R\d{3}$/.test(row)) {
      throw new BaseError('BASE_ASSERTION', `"${row}" is not a requirement id such as R131`)
    }
  }
  channel('myelin.verifies').publish(rows)
}
