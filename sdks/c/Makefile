CFLAGS = -std=c99 -Wall -Wextra -pedantic -O2

libmyelin.a: myelin.o myelin_jobs.o
	$(AR) rcs $@ $^

myelin.o: myelin.c myelin.h
myelin_jobs.o: myelin_jobs.c myelin_jobs.h myelin.h

clean:
	rm -f libmyelin.a myelin.o myelin_jobs.o
