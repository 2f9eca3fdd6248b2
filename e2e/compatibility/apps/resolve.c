/* Prints the addresses that the C library finds for a name, or the kind of its error. */
#include <netdb.h>
#include <stdio.h>
#include <sys/socket.h>

int main(int count, char **arguments) {
	struct addrinfo hints = {.ai_socktype = SOCK_STREAM}, *found;
	if (count != 2) {
		return 2;
	}
	int error = getaddrinfo(arguments[1], NULL, &hints, &found);
	if (error != 0) {
		puts(error == EAI_NONAME ? "unknown" : "failed");
		return 0;
	}
	for (struct addrinfo *next = found; next != NULL; next = next->ai_next) {
		char text[64];
		getnameinfo(next->ai_addr, next->ai_addrlen, text, sizeof text, NULL, 0, NI_NUMERICHOST);
		puts(text);
	}
	return 0;
}
