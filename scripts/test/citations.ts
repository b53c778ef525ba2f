// What the source of a test file says about the rows of requirements.ts.

/** The rows in its calls of `verifies`. */
export function citedRows(source: string): ReadonlySet<string> {
  const calls = [...source.matchAll(/\bverifies\(([^)]*)\)/g)]
  return new Set(calls.flatMap(([, rows = '']) => rows.match(/(?<=')R\d+(?=')/g) ?? []))
}

/** Whether it imports more than what reading files takes. A test that only reads them passes whatever the code does. */
export function runsProduct(source: string): boolean {
  const imports = [...source.matchAll(/^import (?!type )([^']*)from '([^']+)'/gm)]
  if (/\bawait import\(/.test(source)) return true
  return imports.some(([, names = '', from = '']) =>
    from === '@myelin/testkit'
      ? /\b(?!verifies\b|type\b|skipWithout\b|sharedPath\b)\w+/.test(names)
      : !/^node:(?!child_process|worker_threads)/.test(from),
  )
}
