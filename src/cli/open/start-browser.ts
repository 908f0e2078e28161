import { spawn } from 'node:child_process'

/** Opens an address in the user's browser, if there is one; it is printed anyway. */
export const startBrowser = (url: string, env: NodeJS.ProcessEnv): void => {
  const hasScreen = env['DISPLAY'] || env['WAYLAND_DISPLAY']
  const program =
    env['BROWSER'] || (process.platform === 'darwin' ? 'open' : hasScreen && 'xdg-open')
  if (!program) return
  spawn(program, [url], { env, stdio: 'ignore', detached: true })
    .on('error', () => {})
    .unref()
}
