import { ensureAptProgram } from './apt.ts'
import type { Steps } from './steps.ts'

export const ensureChromium = (steps: Steps, signal: AbortSignal): Promise<void> =>
  ensureAptProgram('chromium', steps, signal, ['fonts-dejavu-core'])
