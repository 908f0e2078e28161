import { aptInstall, hasApt } from './apt.ts'
import { tryRun } from './run.ts'
import type { Steps } from './steps.ts'

/** Installs the distribution's browser if it is missing and we may. Else what needs it says so. */
export const ensureChromium = async ({ step }: Steps, signal: AbortSignal): Promise<void> => {
  const isThere = (await tryRun('sh', ['-c', 'command -v chromium'])).code === 0
  if (isThere || process.getuid?.() !== 0 || !(await hasApt())) return
  await step('install Chromium from the distribution', (note) =>
    aptInstall(['chromium', 'fonts-dejavu-core'], { note, signal }),
  )
}
