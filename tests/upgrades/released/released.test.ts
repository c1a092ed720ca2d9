import { reopenEachRelease, reopenEachShop } from './reopen.ts';

reopenEachRelease('sqlite');
reopenEachShop();
