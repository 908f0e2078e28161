// The stderr of `--progress json`: one object on each line, in the forms that Compose has.

import { restyle, type Screen, WARNING_LABEL, withWriter } from './screen.ts'

/** Turns text into log records. The bytes of `pass` are a container's output, and stay as they are. */
export const toJsonScreen = (screen: Screen): Screen => {
  const record = (fields: object): void => screen.print(JSON.stringify(fields))
  const log = (text: string): void => {
    const isWarning = text.startsWith(WARNING_LABEL)
    const msg = text.slice(isWarning ? WARNING_LABEL.length : 0).trim()
    if (msg) record({ level: isWarning ? 'warning' : 'info', msg, time: new Date().toISOString() })
  }
  return { ...withWriter(restyle(screen, { isTty: false, colours: false }), log), record }
}
