// Compile this file without automatic reference counting (-fno-objc-arc), so that GCC can, too.

#import "MyelinAgent.h"

#include "../myelin.h"

NSString *const MyelinErrorDomain = @"MyelinErrorDomain";

static void handle(myelin *connection, const myelin_message *message, void *context);

@interface Handler : NSObject {
@public
  MyelinAgent *agent;
  id<MyelinDelegate> delegate;
}
@end

@implementation Handler
@end

@interface MyelinAgent ()
- (instancetype)initWithConnection:(myelin *)connection error:(NSError **)error;
- (BOOL)succeeds:(BOOL)isDone error:(NSError **)error;
@end

@implementation MyelinAgent

+ (instancetype)embedWithHome:(NSString *)home name:(NSString *)name error:(NSError **)error {
  myelin *connection = myelin_embed(NULL, [home UTF8String], [name UTF8String]);
  return [[[self alloc] initWithConnection:connection error:error] autorelease];
}

+ (instancetype)startWithFlags:(NSArray *)flags error:(NSError **)error {
  const char **words = calloc([flags count] + 1, sizeof *words);
  for (NSUInteger i = 0; i < [flags count]; i++) words[i] = [[flags objectAtIndex:i] UTF8String];
  myelin *connection = myelin_create(words);
  free(words);
  return [[[self alloc] initWithConnection:connection error:error] autorelease];
}

+ (instancetype)connectToPath:(NSString *)path error:(NSError **)error {
  myelin *connection = myelin_connect([path UTF8String], NULL);
  return [[[self alloc] initWithConnection:connection error:error] autorelease];
}

- (instancetype)initWithConnection:(myelin *)connection error:(NSError **)error {
  self = [super init];
  _connection = connection;
  _handlers = [[NSMutableArray alloc] init];
  if (connection != NULL && [self succeeds:myelin_code(connection) == NULL error:error]) return self;
  [self release];
  return nil;
}

- (void)dealloc {
  myelin_destroy(_connection);
  [_handlers release];
  [super dealloc];
}

- (BOOL)succeeds:(BOOL)isDone error:(NSError **)error {
  if (isDone || error == NULL) return isDone;
  NSString *code = [NSString stringWithUTF8String:myelin_code(_connection)];
  NSString *reason = [NSString stringWithUTF8String:myelin_reason(_connection)];
  NSDictionary *info =
      [NSDictionary dictionaryWithObjectsAndKeys:code, @"code", reason, NSLocalizedDescriptionKey, nil];
  *error = [NSError errorWithDomain:MyelinErrorDomain code:1 userInfo:info];
  return NO;
}

- (NSString *)agentId {
  return [NSString stringWithUTF8String:myelin_id(_connection)];
}

- (BOOL)mail:(NSData *)payload type:(NSString *)type to:(NSString *)peer error:(NSError **)error {
  int result =
      myelin_mail(_connection, [peer UTF8String], [type UTF8String], [payload bytes], [payload length], "none");
  return [self succeeds:result == 0 error:error];
}

- (NSString *)call:(NSString *)method parameters:(NSString *)parameters error:(NSError **)error {
  myelin_message answer;
  int result = myelin_call(_connection, [method UTF8String], [parameters UTF8String], &answer);
  if (![self succeeds:result == 0 error:error]) return nil;
  NSString *text = [NSString stringWithUTF8String:answer.payload];
  myelin_free(&answer);
  return text;
}

- (BOOL)send:(NSData *)payload type:(NSString *)type to:(NSString *)peer error:(NSError **)error {
  int result =
      myelin_send(_connection, [peer UTF8String], [type UTF8String], [payload bytes], [payload length]);
  return [self succeeds:result == 0 error:error];
}

- (NSData *)request:(NSData *)payload type:(NSString *)type to:(NSString *)peer error:(NSError **)error {
  myelin_message answer;
  int result = myelin_request(_connection, [peer UTF8String], [type UTF8String], [payload bytes],
                              [payload length], 0, &answer);
  if (![self succeeds:result == 0 error:error]) return nil;
  NSData *answered = [NSData dataWithBytes:answer.payload length:answer.size];
  myelin_free(&answer);
  return answered;
}

- (BOOL)handleType:(NSString *)type with:(id<MyelinDelegate>)delegate error:(NSError **)error {
  Handler *handler = [[[Handler alloc] init] autorelease];
  handler->agent = self;
  handler->delegate = delegate;
  [_handlers addObject:handler];
  int64_t channel = myelin_set_callback(_connection, [type UTF8String], handle, handler);
  return [self succeeds:channel > 0 error:error];
}

- (NSString *)inviteWithError:(NSError **)error {
  char token[4096];
  int length = myelin_invite(_connection, token, sizeof token);
  return [self succeeds:length > 0 error:error] ? [NSString stringWithUTF8String:token] : nil;
}

- (BOOL)join:(NSString *)token error:(NSError **)error {
  return [self succeeds:myelin_join(_connection, [token UTF8String]) == 0 error:error];
}

- (BOOL)pollWithTimeout:(int)milliseconds error:(NSError **)error {
  return [self succeeds:myelin_poll(_connection, milliseconds) >= 0 error:error];
}

@end

static void handle(myelin *connection, const myelin_message *message, void *context) {
  Handler *handler = context;
  NSAutoreleasePool *pool = [[NSAutoreleasePool alloc] init];
  NSData *answer = [handler->delegate agent:handler->agent
                                    message:[NSData dataWithBytes:message->payload length:message->size]
                                       type:[NSString stringWithUTF8String:message->type]
                                       from:[NSString stringWithUTF8String:message->peer]];
  if (message->operation != MYELIN_REQUEST) answer = nil;
  myelin_answer(connection, message->number, [answer bytes], [answer length]);
  [pool drain];
}
