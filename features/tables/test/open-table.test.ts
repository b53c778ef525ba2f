import assert from 'node:assert/strict'
import { appendFileSync, utimesSync, writeFileSync } from 'node:fs'
import { devNull, tmpdir } from 'node:os'
import { test } from 'node:test'
import { gzipSync } from 'node:zlib'
import { contentOf, tableFolder } from '@myelin/fixtures/tables/saved-table'
import { openTable } from '../src/open-table.ts'
import { readTableOptions, type TableOptions } from '../src/table-options.ts'

type Content = string | Uint8Array

const save = tableFolder()
const read = (content: Content, options?: TableOptions): ReturnType<typeof contentOf> =>
  contentOf(openTable(save(content), options))
const latin1 = (text: string): Buffer => Buffer.from(text, 'latin1')
const refused = (message: RegExp): object => ({ code: 'LEARNING_DATASET_INVALID', message })
/** More than one piece of a file, and more than the lines in which its form is recognised. */
const manyRows = (row: string): string => row.repeat(Math.ceil(70_000 / row.length))
const padding = 'x'.repeat(200)

const english = 'age,"weight, kg",city\n52,70.5,Köln\n1200,,"a\n""€"""\n7,1.234,007\n'
const german = 'age;weight, kg;city\n52;70,5;Köln\n1200;;"a\n""€"""\n7;1,234;007\n'
const forms: Readonly<Record<string, Content>> = {
  commas: english,
  'semicolons and decimal commas': german,
  tabs: german.replaceAll(';', '\t'),
  bars: german.replaceAll(';', '|'),
  'quoted decimal commas': english.replace('70.5', '"70,5"').replace('1.234', '"1,234"'),
  'points between thousands': german.replace('1200', '1.200'),
  'commas between thousands': english.replace('1200', '"1,200"'),
  'narrow spaces between thousands': german.replace('1200', '1\u202f200'),
  'a declared delimiter': `sep=:\n${german.replaceAll(';', ':')}`,
  'a byte order mark': `\ufeff${english}`,
  'UTF-16': Buffer.from(`\ufeff${german}`, 'utf16le'),
  'big-endian UTF-16': Buffer.from(`\ufeff${german}`, 'utf16le').swap16(),
  'combining accents': english.normalize('NFD'),
  CRLF: english.replaceAll('\n', '\r\n'),
  CR: english.replaceAll('\n', '\r'),
  'no last line break': english.trimEnd(),
  'a title': `Patients\n\n${english}`,
  'a title with a comma above commas': `Patients, all wards\n${english}`,
  'a title with a comma above semicolons': `Patients, 2024\n${german}`,
  'padded titles': `Patients;;\n"of two\nwards";;\n;;\n${german}`,
  'empty rows': `\n${german.replace('Köln\n', 'Köln\n;;\n\n  \n')};;;\n`,
  'trailing delimiters': german.replace(/(city|Köln|€"""|007)\n/g, '$1;\n'),
  'an empty first column': german.replace(/^(age|\d)/gm, ';$1'),
  'spaces around cells': german.replace('52;70,5;Köln', ' 52 ; 70,5;Köln\u00a0'),
  'a marker for the empty cell': english.replace('1200,,', '1200,#N/A,'),
  gzip: gzipSync(english),
}
for (const [form, content] of Object.entries(forms)) {
  test(`a table with ${form} gives the same cells`, async () => {
    assert.deepEqual(await read(content), [
      ['age', 'weight, kg', 'city'],
      [52, 70.5, 'Köln'],
      [1200, null, 'a\n"€"'],
      [7, 1.234, '007'],
    ])
  })
}

test('a named encoding gives the same cells, and a byte order mark overrules it', async () => {
  const saved = [
    ['windows-1252', latin1(german.replace('€', '\x80'))],
    ['utf-16be', Buffer.from(german, 'utf16le').swap16()],
    ['windows-1252', `\ufeff${german}`],
  ] as const
  for (const [encoding, content] of saved)
    assert.deepEqual(await read(content, { encoding }), await read(german))
})

const faults: Readonly<Record<string, readonly [Content, RegExp]>> = {
  'an ambiguous comma': ['a;b\n1;1,234\n', /csv, line 2, column "b": .*1234 or 1\.234.*--decimal/],
  'an ambiguous point': ['a\tb\n1\t2\n1.234\t2\n', /line 3, column "a": "1\.234" is ambiguous/],
  'an ambiguous comma in quotes': ['a,b\n1,"1,234"\n', /line 2, column "b": .*ambiguous/],
  'two marks in a column': ['a;b\n1;1,5\n2;2.5\n', /line 3, column "b": "2\.5" has another/],
  'a list beside decimal points': ['a,b\n1.5,"1,2"\n', /line 2, column "b": .*--decimal/],
  'too many cells': ['a,b\n"1\n",2\n1,2,3\n4,5\n', /line 4, column 3: the row has 3 cells/],
  'a shifted row': ['a,b,c\n1,2,3\n1,2,5,\n4,5,6\n', /line 3, column 4: the row has 4 cells/],
  'too few cells': ['a;b;c\n1,5;2,5;3\n1,5;2,5\n', /line 3, column "c": the row has 2 cells/],
  'a short header': ['a,b\nx,y,z\nu,v,w\n', /line 2, column 3: the row has 3 cells/],
  'a column without a name': ['a,,c\n1,2,3\n', /line 1, column 2: the column has no name/],
  'a name twice': ['a,b, a\n1,2,3\n', /line 1, column "a": two columns/],
  'no header': ['1.5,2\n3,4\n', /line 1: the header has only numbers/],
  'a repeated header': ['a,b\n1,2\na,b\n3,4\n', /line 3: the header is repeated/],
  'sums above a note': ['a,b,c\n,x,2\n,y,3\n,Total,$5\nSource: us,,\n', /line 4.*sums/],
  'sums without a label': [`a,b,c\n${'x,1,0.5\n'.repeat(12)},12,6\n`, /line 14.*sums/],
  'sums of a part': ['a,b\nx,2\nx,2\nx,3\nSubtotal,7\ny,1\nSubtotal,1\n', /line 5.*sums/],
  'a row of means': ['a,b\nx,2\ny,3\nAverage,2.5\n', /line 4.*means/],
  'a unit with a digit': ['a,b,c\nyears,1/min,kg\n1,2,3\n4,5,6\n', /line 2.*units/],
  'a row of units': ['a,b,c\n,-,$\nx,1,2\ny,3,4\n', /line 2, column "c": .*units/],
  'units beside a description': ['a,b,c\nname,years,m2\nx,1,2\ny,3,4\n', /line 2.*units/],
  'a row of sums': ['a,b\nx,2\ny,3\nTotal,5\n\n', /line 4, column "a": .*sums/],
  'an open quote': ['a,b\n1,2\n3,"x\n4,5\n', /line 3, column 2: the quote/],
  'text after a quote': ['a,b\n"x"y,2\n"z",3\n', /line 2, column 1: the quote/],
  'two encodings': [latin1('a,b\n1,K\xc3\xb6ln\n2,K\xf6ln\n'), /line 3: .*not utf-8/],
  'Windows-1252': [latin1('a,b\n1,K\xf6ln\n'), /line 2: .*not utf-8.*--encoding windows-1252/],
  'UTF-16 without a mark': [Buffer.from(german, 'utf16le'), /line 1: .*--encoding utf-16le/],
  'another alphabet': [latin1('a,b\n1,\xcc\xee\xf1\xea\xe2\xe0\n'), /line 2: .*--encoding/],
  'a zero byte': ['a,b\n1,2\n3,\0\n', /line 3: .*zero byte/],
  'the start of a workbook': ['PK\x03\x04\x14\0', /\.xlsx.*Save the table as CSV/],
  'a cut gzip stream': [gzipSync(english).subarray(0, 40), /cut off/],
  'no bytes': ['', /the file is empty/],
  'only empty rows': ['\ufeff\r\n \r\n', /the file is empty/],
}
for (const [fault, [content, message]] of Object.entries(faults)) {
  test(`a file with ${fault} is refused`, () => assert.rejects(read(content), refused(message)))
}

test('what cannot be read twice is refused before it is opened', async () => {
  await assert.rejects(openTable(devNull), refused(/a pipe or a device/))
  await assert.rejects(openTable(tmpdir()), refused(/a folder/))
  await assert.rejects(openTable(`${save('')}.absent`), refused(/no such file/))
})

test('codes stay text, and numbers are read in all their forms', async () => {
  const texts = ['007', '9007199254740993', '1e999', 'inf', '192.168.100.200', 'None', '-', '(1)']
  const numbers = { '+5': 5, '.5': 0.5, '1E-3': 0.001, '−2': -2, '-0': 0, '７．５': 7.5 }
  const money = { '(1.5)': -1.5, '1.5-': -1.5, "1'234.5": 1234.5, '12,34,567.5': 1234567.5 }
  const cells = [...texts.map((text) => [text, text]), ...Object.entries({ ...numbers, ...money })]
  for (const [written, cell] of cells) {
    assert.deepEqual((await read(`a;b\nx;${written}\n`))[1], ['x', cell])
  }
})

test('the index of pandas has no name, however often it was saved', async () => {
  for (const content of [',a\n0,5\n', 'Unnamed: 0,a\n0,5\n', ',Unnamed: 0,a\n0,0,5\n']) {
    assert.deepEqual((await read(content)).flat(), ['', 'a', 0, 5])
  }
})

test('the row names of R become a column without a name', async () => {
  for (const delimiter of ' \t,') {
    const content = '"a"_"b c"\n"1"_5_"x y"\n"Mazda RX4"_6_NA\n'.replaceAll('_', delimiter)
    assert.deepEqual(await read(content), [
      ['', 'a', 'b c'],
      [1, 5, 'x y'],
      ['Mazda RX4', 6, null],
    ])
  }
})

test('a file without a header keeps its first row', async () => {
  const content = '39, Private\n50, Private\n38, State-gov\n53, Private\n'
  assert.deepEqual((await read(content)).slice(0, 2).flat(), ['column1', 'column2', 39, 'Private'])
  assert.deepEqual(await read('1,2\n', { header: ['a', 'b'] }), [
    ['a', 'b'],
    [1, 2],
  ])
  await assert.rejects(read(content, { header: ['a'] }), refused(/2 cells, and --header names 1/))
})

test('one column with decimal commas is not taken for two', async () => {
  assert.deepEqual(await read('x\n1,5\n2\n2,25\n'), [['x'], [1.5], [2], [2.25]])
})

test('rows with gaps or with growing numbers are data', async () => {
  const doubling = Array.from({ length: 20 }, (_, at) => `${2 ** at},${2 ** at}\n`).join('')
  for (const text of [
    'a,b\nGood,9\nPoor,1\nAverage,7\n',
    'a,b\n?,?\n1,2\n3,4\n',
    'a,b\nann,few\nbob,2\neve,4\n',
    `a,b\n${doubling}`,
  ])
    assert.equal((await read(text)).length, text.split('\n').length - 1, text)
})

test('a row labelled Total is data if another one is, too', async () => {
  assert.equal((await read('a,b\ntotal,1\npartial,2\ntotal,3\n')).length, 4)
})

test('options settle what a file leaves open', async () => {
  const cellsOf = async (content: Content, values: object): Promise<unknown> =>
    (await read(content, readTableOptions(values))).flat().slice(2)
  assert.deepEqual(await cellsOf('a;b\n1,234;2.5\n', { decimal: 'comma' }), [1.234, '2.5'])
  assert.deepEqual(await cellsOf('a;b\n1,234;2.5\n', { decimal: '.' }), [1234, 2.5])
  assert.deepEqual(await cellsOf('a b\n1 2\n', { delimiter: ' ' }), [1, 2])
  assert.deepEqual(await cellsOf('"x,y\n3,4\n1,2\n', { 'header-line': '2' }), [1, 2])
  assert.deepEqual(await cellsOf('a,b\nNA,-999\n', { missing: ['-999'] }), ['NA', null])
  assert.deepEqual(await cellsOf(latin1('a,b\n1,\xe4\xe0\n'), { encoding: 'cp1251' }), [1, 'да'])
  const wrong = [{ decimal: ';' }, { delimiter: '"' }, { encoding: 'x' }, { 'header-line': '0' }]
  for (const values of wrong) {
    assert.throws(() => readTableOptions(values), { code: 'LEARNING_OPTION_INVALID' })
  }
})

test('a decimal mark that shows late holds for the first row', async () => {
  const rows = await read(`a;b\n${manyRows(`1,234;${padding}\n`)}0,5;Köln\n`)
  assert.deepEqual([rows[1]![0], rows.at(-1)], [1.234, [0.5, 'Köln']])
})

test('a byte that is not UTF-8 is refused late in a file, with its place', async () => {
  const rows = manyRows(`ö,${padding}\n`)
  const content = Buffer.concat([Buffer.from(`a,b\n${rows}`), latin1('1,\xf6\n')])
  const place = new RegExp(`line ${rows.split('\n').length + 1}, column 2: .*not utf-8`)
  await assert.rejects(read(content), refused(place))
})

test('a row is read whole wherever a piece of the file ends in it', async () => {
  const row = '"€\r\n""x""",😀\r\n'
  for (let cut = 0; cut <= Buffer.byteLength(row); cut += 1) {
    const table = await openTable(save(`${'a,b\r\n1,'.padEnd(65_534 - cut, 'x')}\r\n${row}2,3`))
    const batches = await Array.fromAsync(table.batches())
    assert.deepEqual(batches.flatMap(({ rows }) => rows)[1], ['€\n"x"', '😀'])
    assert.deepEqual(
      batches.flatMap(({ lines }) => lines),
      [2, 3, 5],
    )
  }
})

test('batches report progress, keep texts on request, and stop at a signal', async () => {
  const table = await openTable(save(`a;b\n${manyRows(` 1,50;${padding}\n`)}`))
  const [first, last] = await Array.fromAsync(table.batches({ keepsTexts: true }))
  assert.deepEqual([first!.texts![0]![0], first!.progress < 1, last!.progress], [' 1,50', true, 1])
  const signal = AbortSignal.abort()
  await assert.rejects(Array.fromAsync(table.batches({ signal })), { name: 'AbortError' })
})

test('a file that changes between two readings is refused, even with its size and time', async () => {
  const path = save('a,b\n1,2\n')
  utimesSync(path, 1000, 1000)
  const table = await openTable(path)
  await contentOf(table)
  writeFileSync(path, 'a,b\n1,3\n')
  utimesSync(path, 1000, 1000)
  await assert.rejects(contentOf(table), refused(/has changed/))
  const unread = await openTable(path)
  appendFileSync(path, '4,5\n')
  await assert.rejects(contentOf(unread), refused(/has changed/))
})

test('an open quote does not pull a large file into memory', { tags: ['slow'] }, async () => {
  const content = `a,b\n1,"x\n${manyRows(`1,${padding}\n`).repeat(260)}"\n`
  await assert.rejects(read(content), refused(/line 2, column 2: the quote/))
})
