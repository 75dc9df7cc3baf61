/* The rules of scripts/check-page. */
const js = require('@eslint/js');

module.exports = [js.configs.recommended, {
    rules: {
        curly: 'error',
        eqeqeq: 'error',
        'max-len': ['error', 120],
        'max-lines-per-function': ['error', 70],
        'no-control-regex': 'off', /* The page shows control characters as text. */
        'no-undef': 'off',         /* TypeScript knows the browser's names. */
        'no-var': 'error',
        'prefer-const': 'error'
    }
}];
