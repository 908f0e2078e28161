import { formatValue } from './format-value.ts'
import type { FigureSummary } from './summary.ts'

/** Formats the steps of a figure in chronological order, each as its median since the start. */
export const renderSteps = ({ steps = {}, unit }: FigureSummary): string =>
  Object.entries(steps)
    .sort(([, left], [, right]) => left - right)
    .map(([step, value]) => `${step} ${formatValue(value, unit)}`)
    .join(', ')

/** Returns one line per distinct text, listing all figures that share it. */
const groupByText = (
  figures: readonly FigureSummary[],
  getText: (figure: FigureSummary) => string | undefined,
) => {
  const names = new Map<string, string[]>()
  for (const figure of figures) {
    const text = getText(figure)
    if (text !== undefined) names.set(text, [...(names.get(text) ?? []), `**${figure.name}**`])
  }
  return [...names].map(([text, figureNames]) => `- ${figureNames.join('; ')}: ${text}.`)
}

/** Renders each figure's method, its steps, and any notes on manually entered values. */
export const renderMethods = (figures: readonly FigureSummary[]): string => {
  const steps = figures
    .map((figure) => ({ name: figure.name, text: renderSteps(figure) }))
    .filter(({ text }) => text !== '')
    .map(({ name, text }) => `Steps of "${name}" (median): ${text}.`)
  const notes = groupByText(figures, ({ note }) => note)
  return [
    groupByText(figures, ({ measured }) => measured).join('\n'),
    ...steps,
    ...(notes.length > 0 ? [`Entered manually:\n\n${notes.join('\n')}`] : []),
  ].join('\n\n')
}
