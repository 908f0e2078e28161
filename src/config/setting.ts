import type { ValueParser } from './shape.ts'

export type Setting<T> = {
  /** The environment variable, then other names that it may have. */
  variables: readonly string[]
  /** Whether the variable's text is YAML. */
  yaml?: boolean
  /** Whether `serfnode:` has a key of the setting's name; a shape when the key accepts less. */
  key: boolean | ValueParser<T>
  default?: T
  /** The default in words, when it depends on the node. */
  otherwise?: string
  meaning: string
  shape: ValueParser<T>
}
