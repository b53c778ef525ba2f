/* The native half of myelin.jni.Agent. Each handler has a global reference, which lives as long as the
 * agent. */
#include "../myelin.h"

#include <jni.h>
#include <stdlib.h>

typedef struct handler {
  struct handler *next;
  JavaVM *machine;
  jobject object;
} handler;

typedef struct agent {
  myelin *myelin;
  handler *handlers;
} agent;

/* Bytes of a Java array, until give_back. */
static void *borrow(JNIEnv *env, jbyteArray array) {
  return array == NULL ? NULL : (*env)->GetByteArrayElements(env, array, NULL);
}

static void give_back(JNIEnv *env, jbyteArray array, void *bytes) {
  if (bytes != NULL) (*env)->ReleaseByteArrayElements(env, array, bytes, JNI_ABORT);
}

static size_t size_of(JNIEnv *env, jbyteArray array) {
  return array == NULL ? 0 : (size_t)(*env)->GetArrayLength(env, array);
}

static jbyteArray array_of(JNIEnv *env, const void *bytes, size_t size) {
  jbyteArray array = (*env)->NewByteArray(env, (jsize)size);
  if (array != NULL) (*env)->SetByteArrayRegion(env, array, 0, (jsize)size, bytes);
  return array;
}

/* A String from UTF-8. NewStringUTF takes another encoding. */
static jstring string_of(JNIEnv *env, const char *text) {
  size_t size = 0;
  while (text[size] != 0) size++;
  jclass type = (*env)->FindClass(env, "java/lang/String");
  jmethodID create = (*env)->GetMethodID(env, type, "<init>", "([BLjava/lang/String;)V");
  return (*env)->NewObject(env, type, create, array_of(env, text, size), (*env)->NewStringUTF(env, "UTF-8"));
}

static void throw_error(JNIEnv *env, const myelin *m) {
  jclass type = (*env)->FindClass(env, "myelin/jni/AgentException");
  jmethodID create = (*env)->GetMethodID(env, type, "<init>", "(Ljava/lang/String;Ljava/lang/String;)V");
  jstring code = string_of(env, myelin_code(m)), reason = string_of(env, myelin_reason(m));
  (*env)->Throw(env, (*env)->NewObject(env, type, create, code, reason));
}

static void call_handler(myelin *m, const myelin_message *message, void *context) {
  const handler *one = context;
  JNIEnv *env;
  if ((*one->machine)->GetEnv(one->machine, (void **)&env, JNI_VERSION_1_6) != JNI_OK) return;
  /* The Java method that polls may run for long, so references end here. */
  if ((*env)->PushLocalFrame(env, 16) < 0) return;
  jclass type = (*env)->GetObjectClass(env, one->object);
  jmethodID handle = (*env)->GetMethodID(env, type, "handle", "(Ljava/lang/String;Ljava/lang/String;[B)[B");
  jbyteArray answer = (*env)->CallObjectMethod(env, one->object, handle, string_of(env, message->peer),
                                               string_of(env, message->type),
                                               array_of(env, message->payload, message->size));
  if ((*env)->ExceptionCheck(env)) {
    (*env)->ExceptionDescribe(env);
    (*env)->ExceptionClear(env);
    myelin_fail(m, message->number, "the handler threw an exception");
  } else {
    void *bytes = message->operation == MYELIN_REQUEST ? borrow(env, answer) : NULL;
    myelin_answer(m, message->number, bytes, bytes == NULL ? 0 : size_of(env, answer));
    give_back(env, answer, bytes);
  }
  (*env)->PopLocalFrame(env, NULL);
}

/* Owns the connection from here on. Returns 0 with an exception if there is no agent. */
static jlong keep(JNIEnv *env, myelin *m) {
  agent *one = m == NULL || myelin_code(m) != NULL ? NULL : calloc(1, sizeof *one);
  if (one == NULL) {
    if (m != NULL && myelin_code(m) != NULL) throw_error(env, m);
    myelin_destroy(m);
    return 0;
  }
  one->myelin = m;
  return (jlong)(intptr_t)one;
}

static agent *agent_of(jlong pointer) { return (agent *)(intptr_t)pointer; }

JNIEXPORT jlong JNICALL Java_myelin_jni_Agent_create(JNIEnv *env, jclass type, jobjectArray flags) {
  (void)type;
  jsize count = (*env)->GetArrayLength(env, flags);
  const char **words = calloc((size_t)count + 1, sizeof *words);
  if (words == NULL) return 0;
  for (jsize i = 0; i < count; i++) words[i] = borrow(env, (*env)->GetObjectArrayElement(env, flags, i));
  myelin *m = myelin_create(words);
  for (jsize i = 0; i < count; i++)
    give_back(env, (*env)->GetObjectArrayElement(env, flags, i), (void *)words[i]);
  free(words);
  return keep(env, m);
}

JNIEXPORT jlong JNICALL Java_myelin_jni_Agent_connect(JNIEnv *env, jclass type, jbyteArray path) {
  (void)type;
  char *text = borrow(env, path);
  myelin *m = myelin_connect(text, NULL);
  give_back(env, path, text);
  return keep(env, m);
}

JNIEXPORT jlong JNICALL Java_myelin_jni_Agent_embed(JNIEnv *env, jclass type, jbyteArray home, jbyteArray name) {
  (void)type;
  char *path = borrow(env, home), *text = borrow(env, name);
  myelin *m = myelin_embed(NULL, path, text);
  give_back(env, name, text);
  give_back(env, home, path);
  return keep(env, m);
}

/* Sends, posts or asks. Returns the answer to a request. */
static jbyteArray operate(JNIEnv *env, jlong pointer, int operation, jbyteArray peer, jbyteArray type,
                          jbyteArray payload, jint timeout_ms) {
  myelin *m = agent_of(pointer)->myelin;
  char *to = borrow(env, peer), *name = borrow(env, type);
  void *bytes = borrow(env, payload);
  size_t size = size_of(env, payload);
  myelin_message answer = {0};
  int result = operation == MYELIN_REQUEST ? myelin_request(m, to, name, bytes, size, timeout_ms, &answer)
                                           : operation == MYELIN_INBOX ? myelin_mail(m, to, name, bytes, size, "none")
                                           : myelin_send(m, to, name, bytes, size);
  give_back(env, payload, bytes);
  give_back(env, type, name);
  give_back(env, peer, to);
  if (result < 0) throw_error(env, m);
  jbyteArray answered = answer.memory == NULL ? NULL : array_of(env, answer.payload, answer.size);
  myelin_free(&answer);
  return answered;
}

JNIEXPORT void JNICALL Java_myelin_jni_Agent_send(JNIEnv *env, jclass type, jlong pointer, jbyteArray peer,
                                                  jbyteArray name, jbyteArray payload) {
  (void)type;
  operate(env, pointer, MYELIN_MESSAGE, peer, name, payload, 0);
}

JNIEXPORT void JNICALL Java_myelin_jni_Agent_mail(JNIEnv *env, jclass type, jlong pointer, jbyteArray peer,
                                                  jbyteArray name, jbyteArray payload) {
  (void)type;
  operate(env, pointer, MYELIN_INBOX, peer, name, payload, 0);
}

JNIEXPORT jstring JNICALL Java_myelin_jni_Agent_id(JNIEnv *env, jclass type, jlong pointer) {
  (void)type;
  return string_of(env, myelin_id(agent_of(pointer)->myelin));
}

JNIEXPORT jstring JNICALL Java_myelin_jni_Agent_call(JNIEnv *env, jclass type, jlong pointer, jbyteArray method,
                                                     jbyteArray parameters) {
  (void)type;
  myelin *m = agent_of(pointer)->myelin;
  myelin_message answer;
  char *name = borrow(env, method), *json = borrow(env, parameters);
  int result = myelin_call(m, name, json, &answer);
  give_back(env, parameters, json);
  give_back(env, method, name);
  if (result < 0) return throw_error(env, m), NULL;
  jstring text = string_of(env, answer.payload);
  myelin_free(&answer);
  return text;
}

JNIEXPORT jbyteArray JNICALL Java_myelin_jni_Agent_request(JNIEnv *env, jclass type, jlong pointer,
                                                           jbyteArray peer, jbyteArray name,
                                                           jbyteArray payload, jint timeout_ms) {
  (void)type;
  return operate(env, pointer, MYELIN_REQUEST, peer, name, payload, timeout_ms);
}

JNIEXPORT void JNICALL Java_myelin_jni_Agent_setCallback(JNIEnv *env, jclass type, jlong pointer,
                                                         jbyteArray name, jobject object) {
  (void)type;
  agent *one = agent_of(pointer);
  handler *added = calloc(1, sizeof *added);
  if (added == NULL) return;
  (*env)->GetJavaVM(env, &added->machine);
  added->object = (*env)->NewGlobalRef(env, object);
  added->next = one->handlers;
  one->handlers = added;
  char *text = borrow(env, name);
  if (myelin_set_callback(one->myelin, text, call_handler, added) < 0) throw_error(env, one->myelin);
  give_back(env, name, text);
}

JNIEXPORT jbyteArray JNICALL Java_myelin_jni_Agent_invite(JNIEnv *env, jclass type, jlong pointer) {
  (void)type;
  char token[4096];
  myelin *m = agent_of(pointer)->myelin;
  int length = myelin_invite(m, token, sizeof token);
  if (length >= 0) return array_of(env, token, (size_t)length);
  throw_error(env, m);
  return NULL;
}

JNIEXPORT void JNICALL Java_myelin_jni_Agent_join(JNIEnv *env, jclass type, jlong pointer, jbyteArray token) {
  (void)type;
  myelin *m = agent_of(pointer)->myelin;
  char *text = borrow(env, token);
  if (myelin_join(m, text) < 0) throw_error(env, m);
  give_back(env, token, text);
}

JNIEXPORT jint JNICALL Java_myelin_jni_Agent_poll(JNIEnv *env, jclass type, jlong pointer, jint timeout_ms) {
  (void)type;
  myelin *m = agent_of(pointer)->myelin;
  int count = myelin_poll(m, timeout_ms);
  if (count < 0) throw_error(env, m);
  return count;
}

JNIEXPORT void JNICALL Java_myelin_jni_Agent_destroy(JNIEnv *env, jclass type, jlong pointer) {
  (void)type;
  agent *one = agent_of(pointer);
  myelin_destroy(one->myelin);
  while (one->handlers != NULL) {
    handler *next = one->handlers->next;
    (*env)->DeleteGlobalRef(env, one->handlers->object);
    free(one->handlers);
    one->handlers = next;
  }
  free(one);
}
