import { aptInstall, hasApt } from './apt.ts'
import { tryRun } from './run.ts'
import type { Steps } from './steps.ts'

/** Installs the distribution's Chromium if it is missing and we are root. Otherwise its users report it. */
export const ensureChromium = async ({ step }: Steps, signal: AbortSignal): Promise<void> => {
  const isInstalled = (await tryRun('sh', ['-c', 'command -v chromium'])).code === 0
  if (isInstalled || process.getuid?.() !== 0 || !(await hasApt())) return
  await step('install Chromium from the distribution', (note) =>
    aptInstall(['chromium', 'fonts-dejavu-core'], { note, signal }),
  )
}
