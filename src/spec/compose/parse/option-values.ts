// Reads values of the command line that have the syntax of a Compose key.

import type { ValueParser } from '../../yaml/value-parser.ts'
import { stringValue } from '../../yaml/yaml-value.ts'
import type { ComposeMount, ComposePort } from '../model.ts'
import { mounts } from './mounts.ts'
import { ports } from './network.ts'

/** Undefined if it is invalid, or has an unknown option. `resolve` makes a host path absolute. */
export const parseMountOption = (
  text: string,
  resolve: (path: string) => string,
): ComposeMount | undefined => readOption(mounts(resolve), text)?.[0]

/** One entry for each port of a range. Undefined if it is invalid. */
export const parsePortOption = (text: string): ComposePort[] | undefined => readOption(ports, text)

const readOption = <T>(parser: ValueParser<T>, text: string): T | undefined => {
  let isValid = true
  const refuse = (): void => {
    isValid = false
  }
  const parsed = parser.read(stringValue(text, '', { report: refuse, warn: refuse }))
  return isValid ? parsed : undefined
}
