CFLAGS = -std=c23 -Wall -Wextra -pedantic -O2

libmyelin.a: myelin.o myelin_jobs.o
	$(AR) rcs $@ $^

myelin.o: myelin.c myelin.h
myelin_jobs.o: myelin_jobs.c myelin_jobs.h myelin.h

# For myelin_embed. "npm run embed" writes the sources in these two folders, and then makes this library.
BUILD = build
ENGINE = $(BUILD)/quickjs
EMBED_FLAGS = -std=gnu23 -O2 -fPIC -DNDEBUG

$(BUILD)/libmyelin_embed.a: $(BUILD)/myelin.o $(BUILD)/myelin_embed.o $(BUILD)/posix_host.o $(BUILD)/myelin_agent.o \
		$(ENGINE)/quickjs.o $(ENGINE)/dtoa.o $(ENGINE)/libregexp.o $(ENGINE)/libunicode.o
	$(AR) rcs $@ $^

$(BUILD)/myelin.o: myelin.c myelin.h
	$(CC) $(EMBED_FLAGS) -c -o $@ $<
$(BUILD)/%.o: embed/%.c embed/posix_host.h myelin.h
	$(CC) $(EMBED_FLAGS) -Wall -Wextra -isystem $(ENGINE) -c -o $@ $<
$(BUILD)/myelin_agent.o: $(BUILD)/myelin_agent.c
	$(CC) $(EMBED_FLAGS) -c -o $@ $<
$(ENGINE)/%.o: $(ENGINE)/%.c
	$(CC) $(EMBED_FLAGS) -D_GNU_SOURCE -c -o $@ $<

clean:
	rm -rf libmyelin.a myelin.o myelin_jobs.o build
