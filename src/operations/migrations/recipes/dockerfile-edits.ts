// Up to 1.18.0. Owners chose versions and packages by editing a recipe's Dockerfile.

/** `args` are for the service db. */
export type DockerfileEdits = { args: Record<string, string>; lost: string[] }

type Command = { stage: string; text: string }

const SETTING = /^ARG (BASE|PG_MAJOR)=["']?([^\s"'$]+)["']?$/
const INSTALL = /^(?:DEBIAN_FRONTEND=\S+ )?apt(?:-get)? (?:-\S+ )*install (.*)/
const OPTIONS = /(?<=^| )(?:-[yq]+|--yes|--no-install-recommends|-o Dpkg::\S+)(?= |$)/g
const PACKAGE = /^[a-z\d][\w.+:=~/-]*$/

/** Compares the commands of a Dockerfile with those that were copied. */
export const findDockerfileEdits = (text: string, copied: string): DockerfileEdits => {
  const [own, original] = [listCommands(text), listCommands(copied)]
  const settings = [...original, ...own].map((command) => SETTING.exec(command.text))
  const args = Object.fromEntries(settings.flatMap((match) => (match ? [match.slice(1)] : [])))
  const packagesOf = ({ stage, text }: Command): string[] => {
    const list = INSTALL.exec(text)?.[1]?.replace(/\$\{?PG_MAJOR\}?/g, args['PG_MAJOR']) ?? ''
    const words = list.replace(OPTIONS, '').match(/[^\s"']+/g) ?? []
    return stage !== 'etcd' && words.every((word) => PACKAGE.test(word)) ? words : []
  }
  const known = original.flatMap(packagesOf)
  const added = own.flatMap(packagesOf).filter((name) => !known.includes(name))
  const describe = (verb: string, commands: Command[], others: Command[]): string[] =>
    commands
      .filter((command) => !SETTING.test(command.text) && packagesOf(command).length === 0)
      .filter(
        ({ stage, text }) => !others.some((other) => other.stage === stage && other.text === text),
      )
      .map(({ text }) => `Dockerfile: ${verb}: ${text}`)
  return {
    args: { ...args, PACKAGES: [...new Set(added)].join(' ') },
    lost: [...describe('added', own, original), ...describe('removed', original, own)],
  }
}

/** The instructions, with each RUN divided at `&&`. */
const listCommands = (dockerfile: string): Command[] => {
  const joined = dockerfile.replace(/^[ \t]*(?:#.*)?\n/gm, '').replace(/\\[ \t]*\n/g, ' ')
  let stage = ''
  return (joined.match(/^[ \t]*[^#\s].*/gm) ?? []).flatMap((written) => {
    const line = written.trim().replace(/\s+/g, ' ')
    if (/^FROM /i.test(line)) stage = / AS (\S+)$/i.exec(line)?.[1] ?? ''
    const parts = /^RUN /i.test(line) ? line.slice(4).split(/ ?&& ?/) : [line]
    return parts.map((text) => ({ stage, text }))
  })
}
