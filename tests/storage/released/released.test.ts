import { reopenEachRelease } from './reopen.ts';

reopenEachRelease('sqlite');
