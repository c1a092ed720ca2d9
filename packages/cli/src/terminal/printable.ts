export { printable, printableLines } from '@flotilla/server/cli';
