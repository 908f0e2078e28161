// Only for `npm run preview`. VitePress's own preview listens on all addresses of the machine.
import { defineConfig } from 'vite'
import { BASE } from './base.ts'

export default defineConfig({ base: BASE, appType: 'mpa', preview: { host: '127.0.0.1' } })
