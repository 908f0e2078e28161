// The commands behind `backup: postgres` and `backup: mariadb`. Each runs in the database's own container.
import { embedScript } from '../../../lib/embed-script.ts'

const POSTGRES_LOGIN = embedScript('./postgres-login.sh', import.meta.url)
const MARIADB_LOGIN = embedScript('./mariadb-login.sh', import.meta.url)
const RUN_DUMP = embedScript('./run-dump.sh', import.meta.url)

const shell = (...scripts: string[]): string[] => ['sh', '-ec', scripts.join('')]

/**
 * A dump writes to standard output, and a restore reads standard input. Run a dump with
 * `holdsStdin`: it ends, and releases its locks, as soon as its input is closed.
 */
export const DATABASE_COMMANDS: Record<
  'postgres' | 'mariadb',
  { dump: string[]; restore: string[] }
> = {
  postgres: {
    dump: shell(POSTGRES_LOGIN, embedScript('./postgres-dump.sh', import.meta.url), RUN_DUMP),
    restore: shell(POSTGRES_LOGIN, embedScript('./postgres-restore.sh', import.meta.url)),
  },
  mariadb: {
    dump: shell(MARIADB_LOGIN, embedScript('./mariadb-dump.sh', import.meta.url), RUN_DUMP),
    restore: shell(MARIADB_LOGIN, embedScript('./mariadb-restore.sh', import.meta.url)),
  },
}

/** Prints a line for each database or schema with rows. Exits with 3 if it finds no server to log in to. */
export const LIST_DATABASES: string[] = shell(
  POSTGRES_LOGIN,
  MARIADB_LOGIN,
  embedScript('./list-databases.sh', import.meta.url),
)
