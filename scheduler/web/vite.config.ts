/// <reference types="node" />
import { readFileSync, readdirSync } from 'node:fs';
import { defineConfig, type Plugin } from 'vite';
import react from '@vitejs/plugin-react';

/** licenses writes the licence of every package in the bundle beside it. */
function licenses(): Plugin {
  return {
    name: 'licenses',
    generateBundle(_options, bundle) {
      const packages = new Set<string>();
      for (const chunk of Object.values(bundle)) {
        if (chunk.type !== 'chunk') continue;
        for (const id of Object.keys(chunk.modules)) {
          const m = /node_modules\/((?:@[^/]+\/)?[^/]+)\//.exec(id);
          if (m) packages.add(m[1]);
        }
      }
      const texts = [...packages].sort().map((name) => {
        const dir = `node_modules/${name}`;
        const { version, license } = JSON.parse(readFileSync(`${dir}/package.json`, 'utf8')) as { version: string; license: string };
        const file = readdirSync(dir).sort().find((f) => /^licen[cs]e/i.test(f));
        return `${name} ${version}, ${license}\n\n${file ? readFileSync(`${dir}/${file}`, 'utf8').trim() : 'no licence file is shipped with it'}\n`;
      });
      this.emitFile({ type: 'asset', fileName: 'licenses.txt', source: texts.join('\n' + '-'.repeat(72) + '\n\n') });
    },
  };
}

// The first page's files have fixed names. A script that loads on demand has
// its hash in its name, so that a tab from before an upgrade never runs a
// script of another build. Paths are relative: the
// server sets <base href> to the path it is reached under.
export default defineConfig({
  base: './',
  plugins: [react(), licenses()],
  server: {
    proxy: {
      // The Host header stays the browser's, as the server compares it with Origin.
      '^/(api/|session$|logout$)': { target: process.env.SLUICE_DEV_URL ?? 'http://127.0.0.1:7080', changeOrigin: false },
    },
  },
  build: {
    outDir: 'dist',
    emptyOutDir: true,
    target: 'es2022',
    modulePreload: { polyfill: false },
    cssCodeSplit: false,
    chunkSizeWarningLimit: 1000, // TestScriptsStaySmall bounds the compressed size.
    minify: 'terser', // Its output compresses better than esbuild's.
    terserOptions: { compress: { passes: 2 } },
    rolldownOptions: {
      output: {
        entryFileNames: 'assets/app.js',
        chunkFileNames: 'assets/[name]-[hash].js',
        assetFileNames: 'assets/app[extname]',
      },
    },
  },
  test: { environment: 'node', include: ['src/**/*.test.ts'] },
} as Parameters<typeof defineConfig>[0]);
