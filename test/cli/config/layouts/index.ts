import { ENV_FILES } from './env-files.ts'
import { EXTENDS } from './extends.ts'
import { FINDING } from './finding.ts'
import { INCLUDES } from './includes.ts'
import type { Layouts } from './layout.ts'
import { MERGING } from './merging.ts'
import { PROFILES } from './profiles.ts'
import { VALUES } from './values.ts'

export const LAYOUTS: Record<string, Layouts> = {
  'finding a project': FINDING,
  'values and variables': VALUES,
  'env files and label files': ENV_FILES,
  'merging files': MERGING,
  extends: EXTENDS,
  include: INCLUDES,
  profiles: PROFILES,
}
