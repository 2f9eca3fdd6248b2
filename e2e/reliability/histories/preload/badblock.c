// Loaded into each member with LD_PRELOAD: makes one block of one file unreadable, if KVORUM_BAD_BLOCK is "OFFSET PATH".
// As with a bad sector that is not in the page cache, a read fails with EIO, a mapping raises SIGBUS, and a write of a part of the block fails because the
// kernel would have to read the rest. Writing the whole block, or truncating the file before it, ends the fault.
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { BLOCK = 4096, MAPPINGS_MAX = 64 };

static volatile bool is_bad;
static off_t bad_offset;
static struct stat bad_file;
// It stays open, so that no other file gets the same inode.
static int bad_descriptor;
// The pages that show an empty file instead of the bad block.
static char *hidden[MAPPINGS_MAX];
static pthread_mutex_t hidden_lock = PTHREAD_MUTEX_INITIALIZER;

__attribute__((constructor)) static void find_bad_block(void) {
	char *text = getenv("KVORUM_BAD_BLOCK");
	if (!text)
		return;
	bad_offset = strtoll(text, &text, 10);
	bad_descriptor = open(text + 1, O_RDONLY | O_CLOEXEC);
	is_bad = bad_descriptor >= 0 && fstat(bad_descriptor, &bad_file) == 0;
}

static void heal(void) {
	pthread_mutex_lock(&hidden_lock);
	is_bad = false;
	for (int i = 0; i < MAPPINGS_MAX; i++) {
		if (hidden[i])
			syscall(SYS_mmap, hidden[i], BLOCK, PROT_READ, MAP_SHARED | MAP_FIXED, bad_descriptor, bad_offset);
		hidden[i] = NULL;
	}
	pthread_mutex_unlock(&hidden_lock);
}

// An offset of -1 stands for the file's position, and is replaced by it.
static bool touches_bad_block(int file, off_t *offset, size_t length) {
	struct stat found;
	if (!is_bad || file < 0 || fstat(file, &found) != 0 || found.st_ino != bad_file.st_ino || found.st_dev != bad_file.st_dev)
		return false;
	if (found.st_size <= bad_offset) {
		heal();
		return false;
	}
	if (*offset < 0)
		*offset = lseek(file, 0, SEEK_CUR);
	return *offset < bad_offset + BLOCK && *offset + (off_t)length > bad_offset;
}

// A read that begins before the bad block ends there.
static bool may_read(int file, off_t offset, size_t *length) {
	if (!touches_bad_block(file, &offset, *length))
		return true;
	if (offset >= bad_offset) {
		errno = EIO;
		return false;
	}
	*length = bad_offset - offset;
	return true;
}

static bool may_write(int file, off_t offset, size_t length) {
	if (!touches_bad_block(file, &offset, length))
		return true;
	off_t end = offset + (off_t)length;
	if (offset > bad_offset || (end < bad_offset + BLOCK && end < bad_file.st_size)) {
		errno = EIO;
		return false;
	}
	heal();
	return true;
}

ssize_t read(int file, void *to, size_t length) { return may_read(file, -1, &length) ? syscall(SYS_read, file, to, length) : -1; }

ssize_t pread(int file, void *to, size_t length, off_t offset) { return may_read(file, offset, &length) ? syscall(SYS_pread64, file, to, length, offset) : -1; }

ssize_t pread64(int file, void *to, size_t length, off64_t offset) { return pread(file, to, length, offset); }

ssize_t write(int file, const void *from, size_t length) { return may_write(file, -1, length) ? syscall(SYS_write, file, from, length) : -1; }

ssize_t pwrite(int file, const void *from, size_t length, off_t offset) {
	return may_write(file, offset, length) ? syscall(SYS_pwrite64, file, from, length, offset) : -1;
}

ssize_t pwrite64(int file, const void *from, size_t length, off64_t offset) { return pwrite(file, from, length, offset); }

void *mmap(void *wanted, size_t length, int protection, int flags, int file, off_t offset) {
	char *mapped = (char *)syscall(SYS_mmap, wanted, length, protection, flags, file, offset);
	if (mapped == MAP_FAILED || !touches_bad_block(file, &offset, length))
		return mapped;
	pthread_mutex_lock(&hidden_lock);
	for (int i = 0; is_bad && i < MAPPINGS_MAX; i++) {
		if (!hidden[i]) {
			int empty = memfd_create("bad block", MFD_CLOEXEC);
			hidden[i] = mapped + (bad_offset - offset);
			syscall(SYS_mmap, hidden[i], BLOCK, PROT_READ, MAP_SHARED | MAP_FIXED, empty, 0L);
			close(empty);
			break;
		}
	}
	pthread_mutex_unlock(&hidden_lock);
	return mapped;
}

void *mmap64(void *wanted, size_t length, int protection, int flags, int file, off64_t offset) { return mmap(wanted, length, protection, flags, file, offset); }

int munmap(void *start, size_t length) {
	pthread_mutex_lock(&hidden_lock);
	for (int i = 0; is_bad && i < MAPPINGS_MAX; i++) {
		if (hidden[i] >= (char *)start && hidden[i] < (char *)start + length)
			hidden[i] = NULL;
	}
	pthread_mutex_unlock(&hidden_lock);
	return syscall(SYS_munmap, start, length);
}
