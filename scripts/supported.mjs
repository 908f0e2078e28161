// Where Serfnode runs. The installation, the project's scripts and the command all ask here first.

/** `engines` in package.json says the same. */
const OLDEST_NODE = [20, 6]

/** One sentence, or undefined if Serfnode runs on this platform and version of Node.js. */
const whyUnsupported = (platform, version) => {
  if (platform === 'win32') {
    return 'native Windows is not supported, so install and run Serfnode inside WSL'
  }
  const [major, minor] = version.split('.').map(Number)
  const isTooOld = (major - OLDEST_NODE[0] || minor - OLDEST_NODE[1]) < 0
  if (isTooOld) return `Node.js ${OLDEST_NODE.join('.')} or newer is needed, this is ${version}`
}

export const exitIfUnsupported = () => {
  const reason = whyUnsupported(process.platform, process.versions.node)
  if (reason === undefined) return
  console.error(`serfnode: ${reason}`)
  process.exit(1)
}
