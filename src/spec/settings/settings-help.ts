import type { Setting } from './setting.ts'
import { settingList } from './settings.ts'

/** Formats a node's environment variables for the CLI's help, wrapped at `width` columns. */
export const settingsHelp = (width = 80): string => {
  const rows = settingList.filter(({ variables }) => variables.length > 0)
  const indent = Math.max(...rows.map(({ variables }) => variables.join(', ').length)) + 4
  return rows
    .map((setting) => {
      const names = `  ${setting.variables.join(', ')}`.padEnd(indent)
      const text = `${stripBackticks(setting.description)} (default: ${formatDefault(setting)})`
      return names + wrap(text, width - indent).join(`\n${' '.repeat(indent)}`)
    })
    .join('\n')
}

export const formatDefault = (setting: Setting<unknown>): string =>
  setting.defaultText ?? String(setting.default)

const stripBackticks = (text: string): string => text.replaceAll('`', '')

const wrap = (text: string, width: number): string[] => {
  const lines: string[] = []
  for (const word of text.split(' ')) {
    const last = lines.at(-1)
    if (last === undefined || last.length + word.length >= width) lines.push(word)
    else lines[lines.length - 1] = `${last} ${word}`
  }
  return lines
}
