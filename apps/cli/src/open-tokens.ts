// The options --list and --withdraw of the commands that create tokens.

import { CliError, type OptionSpecs, type Output, printable, usageError } from '@myelin/command'

export const openTokenOptions = {
  list: { kind: 'flag', describes: 'List the unused tokens instead.' },
  withdraw: { kind: 'text', value: 'ID', describes: 'Make an unused token invalid instead.' },
} as const satisfies OptionSpecs

interface OpenTokens<Token> {
  list(): Promise<readonly Token[]> | readonly Token[]
  withdraw(id: string): Promise<boolean>
  /** What the token gives. */
  describe(token: NoInfer<Token>): string
  /** The command that shuts out one who has used a token. */
  readonly removal: string
}

export async function listOrWithdraw<Token extends { id: string; expiresMs: number }>(
  { list, withdraw }: { readonly list: boolean; readonly withdraw: string | undefined },
  book: OpenTokens<Token>,
  output: Output,
): Promise<0> {
  if (withdraw === undefined) {
    const tokens = await book.list()
    const rows = tokens.map((one) => [
      one.id,
      printable(book.describe(one)),
      new Date(one.expiresMs).toISOString(),
    ])
    output.result({ tokens }, () =>
      rows.length === 0
        ? ['there are no unused tokens']
        : output.table([['ID', 'FOR', 'EXPIRES'], ...rows]),
    )
    return 0
  }
  if (list) throw usageError('give either --list or --withdraw')
  if (!(await book.withdraw(withdraw))) {
    // The argument is not repeated, because it may be a token.
    const mend = `see --list, and if it has been used, run "${book.removal}"`
    throw new CliError('CLI_INPUT', `no unused token has this id; ${mend}`)
  }
  output.result({ isWithdrawn: true }, () => ['the token is withdrawn'])
  return 0
}
