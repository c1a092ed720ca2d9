begin;
alter type mood add value 'glad';
commit;
alter table notes alter mood set default 'glad';
create index concurrently notes_by_text on notes using gin (text gin_trgm_ops);
