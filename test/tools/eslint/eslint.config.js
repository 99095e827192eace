// What `make lint` asks of TypeScript, tests too. The rules know types: most faults
// of such a page are promises that nobody awaits and values that are not what they
// are taken for. It is called from the root of the repository.
import js from '@eslint/js';
import { defineConfig, globalIgnores } from 'eslint/config';
import hooks from 'eslint-plugin-react-hooks';
import ts from 'typescript-eslint';

export default defineConfig(
  // The programs of generators/ import clients that only their test makes; it checks their types.
  globalIgnores(['**/dist/', 'shared/', 'test/tools/generators/']),
  {
    files: ['**/*.{ts,tsx,mts,cts}'],
    extends: [js.configs.recommended, ts.configs.recommendedTypeChecked],
    plugins: { 'react-hooks': hooks },
    languageOptions: {
      // Settings of build tools belong to no project.
      parserOptions: { projectService: { allowDefaultProject: ['scheduler/web/*.ts'] }, tsconfigRootDir: process.cwd() },
    },
    linterOptions: { reportUnusedDisableDirectives: 'error' },
    // Its rule of names is left out: a use is what a device does here, and useText
    // no hook.
    rules: { 'react-hooks/exhaustive-deps': 'error' },
  },
);
