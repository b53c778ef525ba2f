// Amounts and dates as people write them.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { amountOf } from '../../src/tables/cells/amounts.ts'
import { valueIn } from '../../src/tables/cells/coder.ts'

test('money, percentages, units and padded numbers are numbers, and codes are not', () => {
  const amounts: [number, string, string[]][] = [
    [1250, '$', ['$1,250.00', '$1,250', '$ 1250', 'USD 1250', '1250 USD', '$1.25K']],
    [-1250.5, '$', ['-$1,250.50', '$-1250.5', '($1,250.50)', '$ (1,250.50)', '$1250.50-']],
    [-1250.5, '€', ['-1.250,50 €', '−1 250,5€', '(1250,50 €)', '1250,50- EUR']],
    [0, '$', ['$ -']],
    [1250, 'CHF', ["CHF 1'250"]],
    [0.135, '%', ['13.5%', '13,5 %']],
    [36, 'month', ['36 months', '36 Month']],
    [5, 'kg', ['5kg', '5 KG']],
    [7, '', ['07', '0007.0']],
    [-12, '', ['(12)', '12-']],
  ]
  for (const [value, unit, texts] of amounts)
    for (const text of texts)
      assert.deepEqual([text, valueIn({ unit }, text), amountOf(text)?.unit], [text, value, unit])
  for (const text of ['12A', '3rd', '3+', 'PC 17599', '10-19', '(12', '5M', '<0.5', '$5 €'])
    assert.equal(amountOf(text), undefined, text)
  assert.match(`${valueIn({ unit: '€' }, '1.250 €')}`, /ambiguous/)
  assert.equal(valueIn({ unit: '€', decimal: ',' }, '1.250 €'), 1250)
  assert.match(`${valueIn({ unit: '€' }, '$5')}`, /another unit/)
})

test('dates are the time that their clock shows, unless the column is in UTC', {
  tags: ['slow'],
}, () => {
  const dates = {
    '2024-03-31T00:00': [
      '2024-03-31',
      '2024/3/31',
      '31.03.2024',
      '31/03/24',
      '3/31/2024 12:00 AM',
      '31-Mar-24',
      '31MAR2024',
      'March 31st, 2024',
      '31. März 2024',
      '2024年3月31日',
      20240331,
    ],
    '2024-03-31T14:05': [
      '2024-03-31T14:05:00.000Z',
      '2024-03-31 14:05:00+02',
      '2024-03-31 14:05 CEST',
      '3/31/2024, 2:05 pm',
      'Sun, 31 Mar 2024 14:05:00 -0500',
      'Sun Mar 31 14:05:00 UTC 2024',
      '31/Mar/2024:14:05:00 +0000',
      '20240331T140500Z',
      1711893900,
      1711893900000,
    ],
    '2024-04-01T00:00': ['2024-04', '04/2024', 'Apr 2024', '2024Q2', '01.04.2024'],
    '1970-01-01T14:05': ['14:05', '2:05 PM'],
  }
  for (const [iso, cells] of Object.entries(dates))
    for (const cell of cells)
      assert.equal(valueIn({ date: {} }, cell), Date.parse(`${iso}Z`) / 1000, `${cell}`)
  const zoned = '2024-03-31T01:00-03:30'
  assert.equal(valueIn({ date: { isUtc: true } }, zoned), Date.parse(zoned) / 1000)
  for (const text of ['2023-02-29', 'Room 2012', '1.2.10', '13/13/2024'])
    assert.match(`${valueIn({ date: {} }, text)}`, /not a date/)
  assert.match(`${valueIn({ date: {} }, '01/02/2024')}`, /ambiguous/)
  assert.match(`${valueIn({ date: { order: 'month-first' } }, '13/02/2024')}`, /not month-first/)
})
