// A chart of a training as an SVG file that needs no scripts or fonts, and follows the reader's light or dark setting.

import { printable } from '@myelin/command'
import { linePlot, plotStyle } from '../../tables/use/report-plots.ts'
import { metricOf, type TrainingRecord } from './training-record.ts'
import { formatMetric, mainMetric } from './training-view.ts'

export function progressPicture(record: Pick<TrainingRecord, 'results'>): string {
  const metric = mainMetric(record) ?? 'no results yet'
  const points = record.results.flatMap((result) => {
    const value = metricOf(result, metric)
    return value === undefined ? [] : [{ round: result.round, value }]
  })
  const plot = linePlot(printable(metric), points, (value) => formatMetric(metric, value))
  return `${plot.replace('>', ` xmlns="http://www.w3.org/2000/svg">\n<style>${plotStyle}</style>`)}\n`
}
