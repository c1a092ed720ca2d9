insert into chats (id) values ('a'), ('b');
insert into messages (id, chat) values ('1', 'a'), ('2', 'a'), ('3', 'b');
