import type { Demo } from './demo.ts'
import { jobs } from './jobs/demo.ts'
import { mysqlNginx } from './mysql-nginx/demo.ts'
import { notebooks } from './notebooks/demo.ts'

/** The first is the default of `npm run demo`. */
export const DEMOS: [Demo, ...Demo[]] = [mysqlNginx, notebooks, jobs]
