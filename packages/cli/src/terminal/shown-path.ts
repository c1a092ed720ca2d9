export { shellWord, shownPath } from '@flotilla/server/cli';
