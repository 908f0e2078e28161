// What the reference says about the keys of `x-serfnode`. Which keys exist, where they may stand and
// which are required is not written here: `settings.ts` takes that from the parsers.
import type { KeyDoc } from '../../../src/spec/ingress/route-keys.ts'

/** A key directly below `x-serfnode`. */
export type SettingDoc = KeyDoc & {
  /** For the table of all settings. */
  purpose: string
  /** A whole Compose file. */
  example: string
  /** By dotted path. List items and the entries of `handlers` add nothing to a path. */
  keys?: Readonly<Record<string, KeyDoc>>
  notes?: readonly string[]
  /** The path of the guide, below docs/. */
  guide?: string
  /** The page of docs/reference with the exact rules. */
  rules: string
}

export type SettingDocs = Readonly<Record<string, SettingDoc>>
